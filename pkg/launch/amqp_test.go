package launch

import (
	"errors"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/testing/brokertest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func amqpRequest(b brokertest.Broker, to trigger.AMQPSpec) trigger.LaunchRequest {
	return trigger.LaunchRequest{
		Key: "acme/7|ready", Attempt: 1, Body: `{"type":"launch"}`, Secret: []byte(brokertest.Password),
		Bot: trigger.BotSpec{Kind: trigger.BotAMQP, URL: b.URL(), AMQP: to},
	}
}

var toQueue = trigger.AMQPSpec{RoutingKey: brokertest.Queue}

func TestAMQP(t *testing.T) { testBroker(t, brokertest.StartStandIn(t)) }

// testBroker runs against the stand-in and against RabbitMQ.
func testBroker(t *testing.T, b brokertest.Broker) {
	t.Helper()
	l := New(HTTPParams{Networks: Loopback})
	defer l.Close()
	publishes := func() {
		t.Helper()
		_, err := l.Launch(t.Context(), amqpRequest(b, toQueue))
		require.NoError(t, err)
	}
	wrongPassword := amqpRequest(b, toQueue)
	wrongPassword.Secret = []byte("not-the-password")
	for _, c := range []struct {
		request             trigger.LaunchRequest
		permanent, definite bool
		message, said       string
	}{
		{amqpRequest(b, trigger.AMQPSpec{RoutingKey: "nowhere"}), true, true, "no queue took the message", ""},
		{amqpRequest(b, trigger.AMQPSpec{Exchange: "missing"}), true, true, "error 404", "NOT_FOUND - no exchange 'missing' in vhost '/'"},
		{amqpRequest(b, trigger.AMQPSpec{RoutingKey: brokertest.FullQueue}), false, false, "could not store", ""},
		{wrongPassword, false, true, "the user name and the secret", ""},
	} {
		_, err := l.Launch(t.Context(), c.request)
		failed := launchError(t, err)
		require.Contains(t, failed.Message, c.message)
		require.Equal(t, c.said, failed.Said)
		require.Equal(t, c.permanent, failed.Permanent, failed.Message)
		require.Equal(t, c.definite, failed.Definite, failed.Message)
		require.NotContains(t, failed.Message, string(c.request.Secret))
		publishes() // the failure has not spoilt the connection
	}
	require.Len(t, l.broker.idle.of, 1)
	for _, idle := range l.broker.idle.of {
		require.Len(t, idle, 1, "one connection serves launch after launch")
	}

	b.Stop(t)
	require.Eventually(t, func() bool {
		_, err := l.Launch(t.Context(), amqpRequest(b, toQueue))
		failed, _ := errors.AsType[*trigger.LaunchError](err)
		return failed != nil && failed.Definite && !failed.Permanent && strings.HasSuffix(failed.Message, "connection refused")
	}, wait.Deadline, time.Millisecond)
	b.Start(t)
	publishes()

	messages := b.Take(t)
	require.Len(t, messages, 5, "they outlive the broker's restart")
	for _, m := range messages {
		require.Equal(t, "acme/7|ready", m.MessageId)
		require.Equal(t, amqp.Persistent, m.DeliveryMode)
		require.Equal(t, "application/json", m.ContentType)
		require.JSONEq(t, `{"type":"launch"}`, string(m.Body))
	}

	b.RaiseMemoryAlarm(t)
	l.http.timeout = 200 * time.Millisecond
	var blocked *trigger.LaunchError
	require.Eventually(t, func() bool { // a busy machine may time out before the broker says why
		_, err := l.Launch(t.Context(), amqpRequest(b, toQueue))
		blocked, _ = errors.AsType[*trigger.LaunchError](err)
		return blocked != nil && blocked.Said == "low on memory"
	}, wait.Deadline, time.Millisecond)
	require.Contains(t, blocked.Message, "it has blocked publishers")
	require.False(t, blocked.Definite, "the broker may read the message after the alarm")
	require.False(t, blocked.Permanent)
}

func TestAMQP_AnUnconfirmedMessageMayHaveArrived(t *testing.T) {
	b := brokertest.StartStandIn(t)
	l := New(HTTPParams{Networks: Loopback})
	defer l.Close()
	_, err := l.Launch(t.Context(), amqpRequest(b, toQueue))
	require.NoError(t, err)
	l.http.timeout = 20 * time.Millisecond
	_, err = l.Launch(t.Context(), amqpRequest(b, trigger.AMQPSpec{RoutingKey: brokertest.SilentQueue}))
	failed := launchError(t, err)
	require.Contains(t, failed.Message, "no response within 20ms")
	require.False(t, failed.Definite)
	require.False(t, failed.Permanent)
	require.Empty(t, l.broker.idle.of)
}

func TestAMQP_OnlyAllowedNetworks(t *testing.T) {
	b := brokertest.StartStandIn(t)
	l := New(HTTPParams{})
	defer l.Close()
	_, err := l.Launch(t.Context(), amqpRequest(b, toQueue))
	require.Contains(t, launchError(t, err).Message, "--bot-networks")
	require.Empty(t, b.Take(t))
}

func TestAMQP_URLs(t *testing.T) {
	for raw, want := range map[string]botcheck.AMQPLogin{
		"amqp://rabbit":                    {Address: "rabbit:5672", VHost: "/", User: "guest"},
		"amqp://me@rabbit/":                {Address: "rabbit:5672", VHost: "/", User: "me"},
		"AMQPS://me:${secret}@rabbit/%2f":  {Address: "rabbit:5671", VHost: "/", User: "me", TLS: true},
		"amqp://me%40work@[::1]:5673/prod": {Address: "[::1]:5673", VHost: "prod", User: "me@work"},
	} {
		login, err := botcheck.ParseAMQPURL(raw)
		require.NoError(t, err, raw)
		require.Equal(t, want, login)
		spec := &trigger.BotSpec{Kind: trigger.BotAMQP, URL: raw, AMQP: toQueue}
		require.Empty(t, botcheck.Check(spec))
		require.Equal(t, want.User == "guest", botcheck.CheckSecret(spec, "pässword") != nil, raw)
	}
	for raw, want := range map[string]string{
		"":                                 "url: is required",
		"https://rabbit":                   "url: must be like amqp://",
		"rabbit:5672":                      "url: must be like amqp://",
		"amqp://me:hunter2@rabbit":         "url: must not contain the password",
		"amqp://me:hunter2/x@rabbit":       "url: must be like amqp://",
		"amqps://rabbit?keyfile=hunter2":   "url: must not have a query",
		"amqp://me@rabbit:0":               "url: must have a port",
		"amqp:///prod":                     "url: must have a host",
		"amqp://me@rabbit/${secret}":       "url: must be like amqp://",
		"amqp://me:1234/hunter2@rabbit/vh": "url: must be like amqp://",
	} {
		err := errors.Join(botcheck.Check(&trigger.BotSpec{Kind: trigger.BotAMQP, URL: raw, AMQP: toQueue})...)
		require.ErrorContains(t, err, want, raw)
		require.NotContains(t, err.Error(), "hunter2")
	}
	require.ErrorContains(t, errors.Join(botcheck.Check(&trigger.BotSpec{Kind: trigger.BotAMQP, URL: "amqp://rabbit"})...), "amqp.routing_key: is required")
	require.ErrorContains(t, errors.Join(botcheck.Check(&trigger.BotSpec{URL: "https://bot.example", AMQP: toQueue})...), "amqp: is only for")
	moved := &trigger.BotSpec{Kind: trigger.BotAMQP, URL: "amqp://me@elsewhere"}
	require.False(t, botcheck.KeepsSecret(&trigger.BotSpec{Kind: trigger.BotAMQP, URL: "amqp://me@rabbit"}, moved))
}
