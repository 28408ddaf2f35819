package brokertest

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"
)

// SilentQueue is a queue of the stand-in whose messages are never confirmed.
const SilentQueue = "silent"

// method is a class id and a method id of AMQP 0-9-1.
type method uint32

const (
	connectionStart   method = 10<<16 | 10
	connectionStartOK method = 10<<16 | 11
	connectionTune    method = 10<<16 | 30
	connectionOpen    method = 10<<16 | 40
	connectionClose   method = 10<<16 | 50
	connectionBlocked method = 10<<16 | 60
	channelOpen       method = 20<<16 | 10
	channelClose      method = 20<<16 | 40
	basicPublish      method = 60<<16 | 40
	basicReturn       method = 60<<16 | 50
	basicAck          method = 60<<16 | 80
	basicNack         method = 60<<16 | 120
	confirmSelect     method = 85<<16 | 10
)

// The types of frames.
const (
	methodFrame = 1
	headerFrame = 2
	bodyFrame   = 3
)

// StandIn speaks the part of AMQP 0-9-1 that a publisher needs. A message must fit into one frame.
type StandIn struct {
	address string
	stop    func()
	alarm   atomic.Bool

	mu       sync.Mutex
	messages []amqp.Delivery
}

// StartStandIn starts a stand-in that ends with the test.
func StartStandIn(tb testing.TB) *StandIn {
	tb.Helper()
	s := &StandIn{address: "127.0.0.1:0"}
	s.Start(tb)
	tb.Cleanup(func() { s.Stop(tb) })
	return s
}

// URL implements Broker.
func (s *StandIn) URL() string { return "amqp://" + User + "@" + s.address }

// Start implements Broker.
func (s *StandIn) Start(tb testing.TB) {
	tb.Helper()
	ctx, cancel := context.WithCancel(tb.Context())
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", s.address)
	require.NoError(tb, err)
	s.address = l.Addr().String()
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			serving.Go(func() { s.serve(peer{conn}) })
		}
	})
	s.stop = func() {
		_ = l.Close()
		cancel()
		serving.Wait()
	}
}

// Stop implements Broker.
func (s *StandIn) Stop(testing.TB) { s.stop() }

// RaiseMemoryAlarm implements Broker.
func (s *StandIn) RaiseMemoryAlarm(testing.TB) { s.alarm.Store(true) }

// Take implements Broker. Of the properties it has the content type, the delivery mode and the id.
func (s *StandIn) Take(testing.TB) []amqp.Delivery {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.messages
	s.messages = nil
	return all
}

func (s *StandIn) serve(p peer) {
	defer func() { _ = p.Close() }()
	if _, err := io.ReadFull(p, make([]byte, len("AMQP0091"))); err != nil {
		return
	}
	p.send(0, connectionStart, []byte{0, 9}, long(""), long("PLAIN"), long("en_US"))
	for tag := uint64(0); ; {
		kind, args := p.read()
		if args == nil {
			return
		}
		if kind != methodFrame {
			continue
		}
		switch m := method(binary.BigEndian.Uint32(args.Next(4))); m {
		case connectionStartOK:
			if !bytes.Contains(args.Bytes(), long("\x00"+User+"\x00"+Password)) {
				return
			}
			p.send(0, connectionTune, []byte{0, 1, 0, 2, 0, 0, 0, 0})
		case connectionOpen:
			p.send(0, m+1, short(""))
		case channelOpen:
			p.send(1, m+1, long(""))
		case confirmSelect:
			p.send(1, m+1)
		case connectionClose:
			p.send(0, m+1)
			return
		case basicPublish:
			if s.alarm.Load() {
				p.send(0, connectionBlocked, short("low on memory"))
				_, _ = io.Copy(io.Discard, p) // a blocked connection gets no more responses
				return
			}
			tag++
			s.publish(p, args, binary.BigEndian.AppendUint64(nil, tag))
		}
	}
}

func (s *StandIn) publish(p peer, args *bytes.Buffer, tag []byte) {
	args.Next(2)
	exchange := readShort(args)
	key := readShort(args)
	mandatory := args.Next(1)[0]&1 == 1
	_, header := p.read()
	_, body := p.read()
	switch {
	case body == nil, key == SilentQueue:
		return
	case exchange != "":
		p.send(1, channelClose, code(amqp.NotFound), short("NOT_FOUND - no exchange '"+exchange+"' in vhost '/'"), make([]byte, 4))
		return
	case key == FullQueue:
		p.send(1, basicNack, tag, []byte{0})
		return
	case key == Queue:
		s.mu.Lock()
		s.messages = append(s.messages, delivery(header, body))
		s.mu.Unlock()
	case mandatory:
		p.send(1, basicReturn, code(amqp.NoRoute), short("NO_ROUTE"), short(exchange), short(key))
		p.write(headerFrame, 1, header.Bytes())
		p.write(bodyFrame, 1, body.Bytes())
	}
	p.send(1, basicAck, tag, []byte{0})
}

func delivery(header, body *bytes.Buffer) amqp.Delivery {
	header.Next(12) // class, weight and size
	flags := binary.BigEndian.Uint16(header.Next(2))
	d := amqp.Delivery{Body: body.Bytes()}
	if flags&0x8000 != 0 {
		d.ContentType = readShort(header)
	}
	if flags&0x2000 != 0 {
		header.Next(int(binary.BigEndian.Uint32(header.Next(4))))
	}
	if flags&0x1000 != 0 {
		d.DeliveryMode = header.Next(1)[0]
	}
	if flags&0x0080 != 0 {
		d.MessageId = readShort(header)
	}
	return d
}

// peer reads and writes frames.
type peer struct{ net.Conn }

// read returns a nil payload at the end of the connection.
func (p peer) read() (kind byte, payload *bytes.Buffer) {
	head := make([]byte, 7)
	if _, err := io.ReadFull(p, head); err != nil {
		return 0, nil
	}
	rest := make([]byte, binary.BigEndian.Uint32(head[3:])+1)
	if _, err := io.ReadFull(p, rest); err != nil {
		return 0, nil
	}
	return head[0], bytes.NewBuffer(rest[:len(rest)-1])
}

func (p peer) write(kind, channel byte, payload []byte) {
	const frameEnd = 0xCE
	_, _ = p.Write(append(append([]byte{kind, 0, channel}, long(string(payload))...), frameEnd))
}

func (p peer) send(channel byte, m method, args ...[]byte) {
	p.write(methodFrame, channel, append(binary.BigEndian.AppendUint32(nil, uint32(m)), bytes.Join(args, nil)...))
}

func code(n uint16) []byte { return binary.BigEndian.AppendUint16(nil, n) }

func short(s string) []byte { return append([]byte{byte(len(s))}, s...) }

func long(s string) []byte { return append(binary.BigEndian.AppendUint32(nil, uint32(len(s))), s...) }

func readShort(b *bytes.Buffer) string { return string(b.Next(int(b.Next(1)[0]))) }
