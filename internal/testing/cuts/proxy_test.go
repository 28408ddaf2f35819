package cuts

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/wiremessage"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

// kind says what becomes of a command.
type kind string

const (
	// refused: the server answers with an error, and has not applied the command.
	refused kind = "refused"
	// unsent: the connection breaks before the server sees the command.
	unsent kind = "unsent"
	// unanswered: the server applies the command, and the connection breaks before its answer.
	unanswered kind = "unanswered"
	// repeated is unanswered, but the driver may send the command again.
	repeated kind = "repeated"
	// diesBefore: the process ends right before it sends the command.
	diesBefore kind = "dies-before"
	// diesAfter: the process ends right after the server has applied the command.
	diesAfter kind = "dies-after"
)

var kinds = []kind{refused, unsent, unanswered, repeated, diesBefore, diesAfter}

// cut is what happens to one command, such as the third "update trigger_effects".
type cut struct {
	command string
	number  int
	kind    kind
}

func (c cut) String() string { return fmt.Sprintf("%s #%d %s", c.command, c.number, c.kind) }

// proxy speaks MongoDB's wire protocol between a driver and the database. It counts the commands and
// cuts one of them.
type proxy struct {
	target   string
	listener net.Listener
	running  sync.WaitGroup

	mu       sync.Mutex
	conns    map[net.Conn]bool
	cut      cut
	hit      bool
	dead     bool           // refuse all commands: their process has ended
	seen     map[string]int // commands, by name and collection
	inFlight int
	restless chan struct{} // gets a value when a command begins or ends
}

func newProxy(t *testing.T, target string) *proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	p := &proxy{target: target, listener: listener, conns: make(map[net.Conn]bool), restless: make(chan struct{}, 1), seen: make(map[string]int)}
	p.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() { p.serve(client) })
		}
	})
	t.Cleanup(func() {
		_ = listener.Close()
		p.mu.Lock()
		for c := range p.conns {
			_ = c.Close()
		}
		p.mu.Unlock()
		p.running.Wait()
	})
	return p
}

// begin starts to count, for the next process that uses the proxy. A cut with the number 0 cuts nothing.
func (p *proxy) begin(c cut) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut, p.hit, p.dead, p.seen = c, false, false, make(map[string]int)
}

// kill ends the process that uses the proxy, as the database sees it. It reports whether the command
// to cut has come.
func (p *proxy) kill() (hit bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dead = true
	return p.hit
}

func (p *proxy) isDead() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.dead
}

func (p *proxy) isHit() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hit
}

func (p *proxy) counts() map[string]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.seen)
}

// await waits until a command of each of these kinds was answered, or one was cut.
func (p *proxy) await(commands ...string) {
	for deadline := time.After(wait.Deadline); ; {
		p.mu.Lock()
		missing := slices.ContainsFunc(commands, func(c string) bool { return p.seen[c] == 0 })
		ready := p.hit || !missing && p.inFlight == 0
		p.mu.Unlock()
		if ready {
			return
		}
		select {
		case <-p.restless:
		case <-deadline:
			return
		}
	}
}

// quiet waits until no command has been under way for a while, or the process has died.
func (p *proxy) quiet(d time.Duration) {
	for {
		p.mu.Lock()
		dead, busy := p.dead, p.inFlight > 0
		p.mu.Unlock()
		if dead {
			return
		}
		select {
		case <-p.restless:
		case <-time.After(d):
			if !busy {
				return
			}
		}
	}
}

// uncounted are commands that the driver sends by itself, or that only free memory.
var uncounted = []string{"hello", "ismaster", "isMaster", "ping", "endSessions", "killCursors"}

// next says what becomes of a command, at which of its statements, and whether it counts.
func (p *proxy) next(commands []string, name string) (k kind, at int, counts bool) {
	if slices.Contains(uncounted, name) {
		return "", 0, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dead {
		return refused, 0, false
	}
	p.inFlight++
	count := func(i int, command string) {
		p.seen[command]++
		if p.cut.command == command && p.cut.number == p.seen[command] {
			p.hit = true
			p.dead = p.cut.kind == diesBefore || p.cut.kind == diesAfter || p.cut.kind == diesWithin
			k = p.cut.kind
			at = i
		}
	}
	for i, command := range commands {
		count(i, command)
		if name == "bulkWrite" {
			count(i, statement+command)
		}
	}
	return k, at, true
}

func (p *proxy) ended() {
	p.mu.Lock()
	p.inFlight--
	p.mu.Unlock()
	p.stir()
}

func (p *proxy) stir() {
	select {
	case p.restless <- struct{}{}:
	default:
	}
}

func (p *proxy) serve(client net.Conn) {
	server, err := net.Dial("tcp", p.target)
	if err != nil {
		_ = client.Close()
		return
	}
	p.mu.Lock()
	p.conns[client], p.conns[server] = true, true
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		delete(p.conns, client)
		delete(p.conns, server)
		p.mu.Unlock()
		_, _ = client.Close(), server.Close()
	}()
	for {
		request, err := readMessage(client)
		if err != nil {
			return
		}
		if streams(request) { // the driver's monitor: one request has many answers
			_, _ = server.Write(request)
			p.running.Go(func() {
				_, _ = io.Copy(client, server)
				_ = client.Close()
			})
			_, _ = io.Copy(server, client)
			return
		}
		if !p.command(client, server, request) {
			return
		}
	}
}

// command forwards a command and its answer. It returns false if the connection is to be closed.
func (p *proxy) command(client, server net.Conn, request []byte) bool {
	k, at, counts := p.next(commandsOf(request))
	if counts {
		p.stir()
		defer p.ended()
	}
	switch k {
	case refused, diesBefore:
		_, err := client.Write(refusal(request))
		return err == nil
	case rejected, interrupted, diesWithin:
		request = failingAt(request, at)
	case unsent:
		return false
	}
	if _, err := server.Write(request); err != nil {
		return false
	}
	answer, err := readMessage(server)
	if err != nil || k == unanswered || k == repeated {
		return false
	}
	if k == diesAfter || k == interrupted || k == diesWithin {
		answer = refusal(request)
	}
	_, err = client.Write(answer)
	return err == nil
}

func readMessage(from io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(from, size[:]); err != nil {
		return nil, err
	}
	n := binary.LittleEndian.Uint32(size[:])
	if n < 16 || n > 64<<20 {
		return nil, errors.New("not a message of MongoDB")
	}
	message := make([]byte, n)
	copy(message, size[:])
	_, err := io.ReadFull(from, message[4:])
	return message, err
}

// body returns the document of a command; nil for the driver's first message, which is of an old form.
func body(message []byte) bson.Raw {
	_, _, _, op, rest, ok := wiremessage.ReadHeader(message)
	if !ok || op != wiremessage.OpMsg {
		return nil
	}
	_, rest, _ = wiremessage.ReadMsgFlags(rest)
	for len(rest) > 0 {
		var section wiremessage.SectionType
		if section, rest, ok = wiremessage.ReadMsgSectionType(rest); !ok {
			return nil
		}
		if section == wiremessage.SingleDocument {
			doc, _, _ := wiremessage.ReadMsgSectionSingleDocument(rest)
			return bson.Raw(doc)
		}
		if _, _, rest, ok = wiremessage.ReadMsgSectionRawDocumentSequence(rest); !ok {
			return nil
		}
	}
	return nil
}

// commandsOf returns a command with its collection, such as "find cards", and its name alone. A bulkWrite
// counts as one command for each statement, so a cut hits a write whether or not it shares a command.
func commandsOf(message []byte) (commands []string, name string) {
	first, err := body(message).IndexErr(0)
	if err != nil {
		return nil, "hello"
	}
	name = first.Key()
	if collection, ok := first.Value().StringValueOK(); ok {
		return []string{name + " " + collection}, name
	}
	if name != "bulkWrite" {
		return []string{name}, name
	}
	lists := sequences(message)
	for _, op := range lists["ops"] {
		verb := op.Index(0)
		_, collection, _ := strings.Cut(lists["nsInfo"][verb.Value().Int32()].Lookup("ns").StringValue(), ".")
		commands = append(commands, verb.Key()+" "+collection)
	}
	return commands, name
}

// sequences returns the document sequences of a command, by name.
func sequences(message []byte) map[string][]bsoncore.Document {
	lists := make(map[string][]bsoncore.Document)
	_, _, _, _, rest, _ := wiremessage.ReadHeader(message)
	_, rest, ok := wiremessage.ReadMsgFlags(rest)
	for ok && len(rest) > 0 {
		var section wiremessage.SectionType
		if section, rest, _ = wiremessage.ReadMsgSectionType(rest); section == wiremessage.SingleDocument {
			_, rest, ok = wiremessage.ReadMsgSectionSingleDocument(rest)
			continue
		}
		var name string
		var docs []bsoncore.Document
		name, docs, rest, ok = wiremessage.ReadMsgSectionDocumentSequence(rest)
		lists[name] = docs
	}
	return lists
}

// streams reports whether the request has many answers.
func streams(request []byte) bool {
	_, _, _, op, rest, ok := wiremessage.ReadHeader(request)
	flags, _, _ := wiremessage.ReadMsgFlags(rest)
	return ok && op == wiremessage.OpMsg && flags&wiremessage.ExhaustAllowed != 0
}

// refusal is the answer of a server that has failed, and did not apply the command. The driver does
// not try again after it.
func refusal(request []byte) []byte {
	doc, err := bson.Marshal(bson.D{{Key: "ok", Value: 0}, {Key: "errmsg", Value: "cut"}, {Key: "code", Value: 1}, {Key: "codeName", Value: "InternalError"}})
	if err != nil {
		panic(err)
	}
	_, id, _, _, _, _ := wiremessage.ReadHeader(request)
	at, out := wiremessage.AppendHeaderStart(nil, wiremessage.NextRequestID(), id, wiremessage.OpMsg)
	out = wiremessage.AppendMsgFlags(out, 0)
	out = wiremessage.AppendMsgSectionType(out, wiremessage.SingleDocument)
	out = append(out, doc...)
	binary.LittleEndian.PutUint32(out[at:], uint32(len(out)))
	return out
}
