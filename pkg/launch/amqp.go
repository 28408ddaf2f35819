package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// broker publishes launches to an AMQP 0-9-1 broker, such as RabbitMQ.
type broker struct {
	http *HTTP // has the timeout and the allowed networks
	idle idlePublishers
}

// Launch implements trigger.Launcher. It succeeds when the broker has confirmed a persistent message
// that reached a queue. Without a confirmation or a rejection, the message may have arrived.
func (b *broker) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	login, err := botcheck.ParseAMQPURL(r.Bot.URL)
	if err != nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: "the bot's " + err.Error(), Permanent: true, Definite: true}
	}
	if len(r.Key) > botcheck.AMQPNameMaxBytes {
		return trigger.Launched{}, &trigger.LaunchError{Message: "the launch's key is too long for a message id: shorten the trigger's name", Permanent: true, Definite: true}
	}
	login.Password = cmp.Or(string(r.Secret), botcheck.AMQPGuest)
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
	failed.Message = "broker at " + login.Address + ": " + failed.Message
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
