package launch

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	publisherIdleTimeout = time.Minute
	// amqpHeartbeat lets both sides notice a dead connection.
	amqpHeartbeat = 10 * time.Second
	// amqpCloseTimeout is how long a broker may take to acknowledge the end of a connection.
	amqpCloseTimeout = time.Second
)

var (
	errUnroutable = errors.New("no queue took the message: check amqp.exchange, amqp.routing_key and the bindings")
	errNacked     = errors.New("it could not store the message; is a queue full?")
)

// publisher is a connection with one channel. It serves one launch at a time, so that each return,
// error and timeout belongs to that launch alone.
type publisher struct {
	socket   net.Conn
	conn     *amqp.Connection
	channel  *amqp.Channel
	returned chan amqp.Return
	closed   chan *amqp.Error
	expiry   *time.Timer // while it is idle
	// blocking is the broker's latest connection.blocked or connection.unblocked, if any.
	blocking atomic.Pointer[amqp.Blocking]
}

// connect opens a publisher, if the broker is in an allowed network.
func (b *broker) connect(ctx context.Context, login botcheck.AMQPLogin) (_ *publisher, err error) {
	dialer := &net.Dialer{Timeout: min(connectTimeout, b.http.timeout), ControlContext: b.http.control}
	dial := dialer.DialContext
	if login.TLS {
		dial = (&tls.Dialer{NetDialer: dialer}).DialContext
	}
	p := &publisher{}
	if p.socket, err = dial(ctx, "tcp", login.Address); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, task.Guard(nil, p.abort))()
	defer func() {
		if err != nil {
			p.abort()
		}
	}()
	properties := amqp.NewConnectionProperties()
	properties.SetClientConnectionName(b.http.userAgent)
	p.conn, err = amqp.Open(p.socket, amqp.Config{
		SASL:  []amqp.Authentication{&amqp.PlainAuth{Username: login.User, Password: login.Password}},
		Vhost: login.VHost, Heartbeat: amqpHeartbeat, Locale: "en_US", Properties: properties,
	})
	if err != nil {
		return nil, err
	}
	notifications := p.conn.NotifyBlocked(make(chan amqp.Blocking))
	go task.Guard(nil, func() { p.watchBlocking(notifications) })()
	if p.channel, err = p.conn.Channel(); err != nil {
		return nil, err
	}
	p.returned = p.channel.NotifyReturn(make(chan amqp.Return, 1))
	p.closed = p.channel.NotifyClose(make(chan *amqp.Error, 1))
	return p, p.channel.Confirm(false)
}

// watchBlocking records the notifications until the connection ends.
func (p *publisher) watchBlocking(notifications <-chan amqp.Blocking) {
	for blocking := range notifications {
		p.blocking.Store(&blocking)
	}
}

// publish sends a message, and waits for its confirmation.
func (p *publisher) publish(ctx context.Context, to trigger.AMQPSpec, m amqp.Publishing) error {
	// The client's writes ignore the context, and a broker that is short of memory stops reading.
	stop := context.AfterFunc(ctx, task.Guard(nil, p.abort))
	defer func() {
		if !stop() {
			p.close()
		}
	}()
	const mandatory = true
	confirmation, err := p.channel.PublishWithDeferredConfirm(to.Exchange, to.RoutingKey, mandatory, false, m)
	if err != nil {
		p.close()
		return err
	}
	acked := confirmation.Wait()
	select {
	case _, returned := <-p.returned: // a return precedes its confirmation
		if returned {
			return errUnroutable
		}
	default:
	}
	switch {
	case acked:
		return nil
	case !p.channel.IsClosed():
		return errNacked
	}
	if reason := <-p.closed; reason != nil {
		return reason
	}
	return amqp.ErrClosed
}

func (p *publisher) abort() { _ = p.socket.Close() }

func (p *publisher) close() {
	_ = p.conn.CloseDeadline(time.Now().Add(amqpCloseTimeout))
	p.abort()
}

// idlePublishers keeps publishers for reuse. The zero value is ready.
type idlePublishers struct {
	mu sync.Mutex
	of map[botcheck.AMQPLogin][]*publisher
}

// take returns an open publisher, or nil.
func (i *idlePublishers) take(login botcheck.AMQPLogin) *publisher {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, p := range slices.Backward(i.of[login]) {
		if !p.channel.IsClosed() && p.expiry.Stop() {
			i.remove(login, p)
			return p
		}
	}
	return nil
}

// put keeps a publisher for some time, or closes it if it is broken.
func (i *idlePublishers) put(login botcheck.AMQPLogin, p *publisher) {
	if p.channel.IsClosed() {
		p.close()
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.of == nil {
		i.of = make(map[botcheck.AMQPLogin][]*publisher)
	}
	i.of[login] = append(i.of[login], p)
	p.expiry = time.AfterFunc(publisherIdleTimeout, task.Guard(nil, func() {
		i.mu.Lock()
		i.remove(login, p)
		i.mu.Unlock()
		p.close()
	}))
}

func (i *idlePublishers) remove(login botcheck.AMQPLogin, p *publisher) {
	rest := slices.DeleteFunc(i.of[login], func(other *publisher) bool { return other == p })
	if len(rest) == 0 {
		delete(i.of, login)
		return
	}
	i.of[login] = rest
}

func (i *idlePublishers) closeAll() {
	i.mu.Lock()
	all := i.of
	i.of = nil
	i.mu.Unlock()
	var closing sync.WaitGroup
	for _, list := range all {
		for _, p := range list {
			p.expiry.Stop()
			closing.Go(task.Guard(nil, p.close))
		}
	}
	closing.Wait()
}
