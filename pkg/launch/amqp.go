package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// amqpNameMaxBytes is the limit of AMQP 0-9-1 for names and message ids.
const amqpNameMaxBytes = 255

// broker publishes launches to an AMQP 0-9-1 broker, such as RabbitMQ.
type broker struct {
	http *HTTP // has the timeout and the allowed networks
	idle idlePublishers
}

// Launch implements trigger.Launcher. It succeeds when the broker has confirmed a persistent message
// that reached a queue. Without a confirmation or a rejection, the message may have arrived.
func (b *broker) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	login, err := parseAMQPURL(r.Bot.URL)
	if err != nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: "the bot's " + err.Error(), Permanent: true, Definite: true}
	}
	if len(r.Key) > amqpNameMaxBytes {
		return trigger.Launched{}, &trigger.LaunchError{Message: "the launch's key is too long for a message id: shorten the trigger's name", Permanent: true, Definite: true}
	}
	login.password = cmp.Or(string(r.Secret), amqpGuest)
	limited, cancel := context.WithTimeout(ctx, b.http.timeout)
	defer cancel()
	p := b.idle.take(login)
	if p == nil {
		p, err = b.connect(limited, login)
	}
	sent := err == nil
	var blocking *amqp.Blocking
	if sent {
		err = p.publish(limited, r.Bot.AMQP, amqpMessage(&r))
		blocking = p.blocking.Load()
		b.idle.put(login, p)
	}
	if err == nil {
		return trigger.Launched{}, nil
	}
	failed := &trigger.LaunchError{Definite: !sent, Cause: err}
	switch rejected, _ := errors.AsType[*amqp.Error](err); {
	case errors.Is(err, errUnroutable):
		failed.Message = err.Error()
		failed.Definite = true
		failed.Permanent = true
	case errors.Is(err, errNacked): // other queues may have taken it
		failed.Message = err.Error()
	case rejected != nil && rejected.Server:
		failed.Message = fmt.Sprintf("it responded with the error %d", rejected.Code)
		failed.Said = Excerpt(rejected.Reason, &r)
		if sent && rejected.Recover { // an error of the channel, such as an unknown exchange
			failed.Definite = true
			failed.Permanent = true
		}
	case blocking != nil && blocking.Active: // it may still read the message when the alarm ends
		failed.Message = "it has blocked publishers, and did not confirm the message"
		failed.Said = Excerpt(blocking.Reason, &r)
	default:
		failed.Message = b.failure(ctx, limited, err, sent)
	}
	failed.Message = "broker at " + login.address + ": " + failed.Message
	return trigger.Launched{}, failed
}

// failure describes why the broker did not respond.
func (b *broker) failure(ctx, limited context.Context, err error, sent bool) string {
	switch {
	case limited.Err() == nil && sent:
		return "the connection was lost before a confirmation arrived"
	case limited.Err() == nil && errors.As(err, new(*amqp.Error)):
		return "it closed the connection: check the port, the user name and the secret"
	}
	return strings.NewReplacer("http://", "amqp://", "HTTP", "AMQP").Replace(b.http.failure(ctx, limited, err))
}

func amqpMessage(r *trigger.LaunchRequest) amqp.Publishing {
	m := amqp.Publishing{
		MessageId: r.Key, DeliveryMode: amqp.Persistent, ContentType: "application/json", AppId: userAgentDefault, Body: []byte(r.Body),
		Headers: amqp.Table{"triggerd-attempt": int64(r.Attempt), "triggerd-generation": int64(r.Generation)},
	}
	if r.Test {
		m.Headers["triggerd-test"] = true
	}
	if _, isText := r.Bot.Body.Text(); isText {
		m.ContentType = "text/plain; charset=utf-8"
	}
	if parent := tracker.ParseTraceParent(r.TraceParent); parent != "" {
		m.Headers["traceparent"] = parent
	}
	return m
}

// amqpGuest is the user name and the password for a URL without a user.
const amqpGuest = "guest"

// amqpLogin is where and as whom a connection is opened.
type amqpLogin struct {
	address, vhost, user, password string
	tls                            bool
}

// parseAMQPURL reads amqp://USER@HOST/VHOST, without the password. It does not use the client's
// parser, whose query parameters name local files. The error is a *tracker.FieldError without the URL.
func parseAMQPURL(raw string) (amqpLogin, error) {
	if raw == "" {
		return amqpLogin{}, tracker.Fieldf("url", "is required")
	}
	u, err := url.Parse(strings.Replace(raw, ":"+secretMark+"@", "@", 1))
	if err != nil || u.Scheme != "amqp" && u.Scheme != "amqps" || strings.ContainsAny(u.EscapedPath(), "$@") {
		return amqpLogin{}, tracker.Fieldf("url", "must be like amqp://USER@HOST/VHOST or amqps://USER@HOST/VHOST, with the password as the bot's secret")
	}
	if _, has := u.User.Password(); has {
		return amqpLogin{}, tracker.Fieldf("url", "must not contain the password, because this field is shown: store it as the bot's secret")
	}
	if strings.ContainsAny(raw, "?#") {
		return amqpLogin{}, tracker.Fieldf("url", "must not have a query or a fragment: set amqp.exchange and amqp.routing_key")
	}
	if _, err := parseURL("http://" + u.Host); err != nil {
		return amqpLogin{}, err
	}
	login := amqpLogin{address: u.Host, vhost: cmp.Or(strings.TrimPrefix(u.Path, "/"), "/"), user: cmp.Or(u.User.Username(), amqpGuest), tls: u.Scheme == "amqps"}
	if len(login.vhost) > amqpNameMaxBytes {
		return amqpLogin{}, tracker.Fieldf("url", "must have a virtual host of at most %d bytes", amqpNameMaxBytes)
	}
	switch {
	case u.Port() != "":
	case login.tls:
		login.address += ":5671"
	default:
		login.address += ":5672"
	}
	return login, nil
}

// hasAMQPUser reports whether the bot signs in to a broker with its secret as the password.
func hasAMQPUser(s *trigger.BotSpec) bool {
	_, rest, _ := strings.Cut(s.URL, "://")
	authority, _, _ := strings.Cut(rest, "/")
	return s.Kind == trigger.BotAMQP && strings.Contains(authority, "@")
}

// checkAMQP returns what is wrong with a bot of the kind amqp.
func checkAMQP(s *trigger.BotSpec) (found []error) {
	if _, err := parseAMQPURL(s.URL); err != nil {
		found = append(found, err)
	}
	if s.AMQP == (trigger.AMQPSpec{}) {
		found = append(found, tracker.Fieldf("amqp.routing_key", "is required without an exchange: it is the name of the queue"))
	}
	if len(s.AMQP.Exchange) > amqpNameMaxBytes {
		found = append(found, tracker.Fieldf("amqp.exchange", "at most %d bytes", amqpNameMaxBytes))
	}
	if len(s.AMQP.RoutingKey) > amqpNameMaxBytes {
		found = append(found, tracker.Fieldf("amqp.routing_key", "at most %d bytes", amqpNameMaxBytes))
	}
	if strings.Contains(s.AMQP.Exchange+s.AMQP.RoutingKey, "${") {
		found = append(found, tracker.Fieldf("amqp", "can't contain expressions: use one bot for each destination"))
	}
	if s.StopURL != "" {
		found = append(found, tracker.Fieldf("stop_url", "is not allowed with the kind amqp: a run learns of a stop when it reports"))
	}
	return append(found, checkBody(s)...)
}
