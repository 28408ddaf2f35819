package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/wiremessage"
)

const (
	// sentPrefix begins the name of the counter for one command and collection.
	sentPrefix = "sent: "
	// rowInserts counts the rows in all inserts, including those that MongoDB rejects or never reaches.
	rowInserts     = "row_inserts"
	rowsCollection = "trigger_effects"
)

// wireCounter is a proxy that counts what the servers send to MongoDB, and can delay it.
type wireCounter struct {
	uri   string       // of the proxy
	delay atomic.Int64 // the time.Duration that it adds to each round trip

	mu     sync.Mutex
	counts usage
}

// startWireCounter starts a proxy for the MongoDB at a URI. It listens until ctx ends.
func startWireCounter(ctx context.Context, uri string) (*wireCounter, error) {
	u, err := url.Parse(uri)
	if err != nil || u.Port() == "" || u.Query().Get("directConnection") != "true" {
		return nil, errors.New("-wire, -fleet and -scenes: -mongo must have one host, its port and directConnection=true")
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = l.Close() })
	target := u.Host
	u.Host = l.Addr().String()
	w := &wireCounter{uri: u.String(), counts: usage{}}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go w.forward(ctx, conn, target)
		}
	}()
	return w, nil
}

func (w *wireCounter) forward(ctx context.Context, server net.Conn, target string) {
	defer func() { _ = server.Close() }()
	database, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer func() { _ = database.Close() }()
	go func() {
		_, _ = io.Copy(server, database)
		_ = server.Close()
	}()
	sent := bufio.NewReaderSize(server, 64<<10)
	for {
		length, err := sent.Peek(4)
		if err != nil {
			return
		}
		message := make([]byte, max(4, binary.LittleEndian.Uint32(length)))
		if _, err := io.ReadFull(sent, message); err != nil {
			return
		}
		time.Sleep(time.Duration(w.delay.Load())) // a connection has one command at a time, so delays don't add up
		if _, err := database.Write(message); err != nil {
			return
		}
		w.count(message)
	}
}

func (w *wireCounter) count(message []byte) {
	body, lists := sections(message)
	first, err := body.IndexErr(0)
	if err != nil {
		return
	}
	collection, _ := first.Value().StringValueOK()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[sentPrefix+first.Key()+" "+collection]++
	if collection == rowsCollection {
		w.counts[rowInserts] += float64(len(lists["documents"]))
	}
	for _, op := range lists["ops"] { // of a bulkWrite
		i, inserts := op.Lookup("insert").AsInt64OK()
		if inserts && collectionOf(bson.Raw(lists["nsInfo"][i])) == rowsCollection {
			w.counts[rowInserts]++
		}
	}
}

// sections returns the command of an OP_MSG, and its lists of documents by name.
func sections(message []byte) (body bsoncore.Document, lists map[string][]bsoncore.Document) {
	_, _, _, code, rest, ok := wiremessage.ReadHeader(message)
	if !ok || code != wiremessage.OpMsg {
		return nil, nil
	}
	lists = map[string][]bsoncore.Document{}
	for _, rest, ok = wiremessage.ReadMsgFlags(rest); ok && len(rest) > 0; {
		if wiremessage.SectionType(rest[0]) == wiremessage.SingleDocument {
			body, rest, ok = wiremessage.ReadMsgSectionSingleDocument(rest[1:])
			continue
		}
		var name string
		var docs []bsoncore.Document
		name, docs, rest, ok = wiremessage.ReadMsgSectionDocumentSequence(rest[1:])
		lists[name] = docs
	}
	return body, lists
}

// addTo copies the counters into u.
func (w *wireCounter) addTo(u usage) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.Copy(u, w.counts)
}
