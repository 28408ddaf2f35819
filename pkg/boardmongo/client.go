package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"
	"go.mongodb.org/mongo-driver/v2/mongo/readpref"
)

func bsonOptions() *options.BSONOptions {
	return &options.BSONOptions{UseJSONStructTags: true, OmitZeroStruct: true}
}

// These replace the driver's limits behind a router. While a shard is down, each call of its tenants keeps a connection
// until it times out, and then closes it. The other tenants and the heartbeat must still get one (T6).
const (
	routedPoolSize   = 1000
	routedConnecting = 32
)

// dial creates the store's own client, and waits until the server responds.
func (s *Store) dial(ctx context.Context, p Params) error {
	opts := options.Client().ApplyURI(p.URI)
	if err := opts.Validate(); err != nil {
		return uriError(p.URI, err)
	}
	opts.SetAppName("triggerd").
		SetReadConcern(readconcern.Majority()).SetWriteConcern(durable()).SetReadPreference(readpref.Primary()).
		SetServerSelectionTimeout(s.timeout).SetConnectTimeout(s.timeout).SetBSONOptions(bsonOptions())
	if opts.HeartbeatInterval == nil {
		opts.SetHeartbeatInterval(heartbeatFor(s.timeout))
	}
	opts.SetMonitor(s.observed(p.Monitor))
	opts.SetServerMonitor(&event.ServerMonitor{TopologyDescriptionChanged: s.epoch.changed})
	s.hosts = strings.Join(opts.Hosts, ",")
	s.plaintext = opts.TLSConfig == nil
	s.tls = reloadTLS(opts)
	if err := s.openClient(ctx, p.URI, opts); err != nil || !s.router.Load() {
		return err
	}
	// Only the server's response reveals a router, and a client's pool can't be resized.
	_ = s.client.Disconnect(ctx)
	opts.MaxPoolSize = cmp.Or(opts.MaxPoolSize, new(uint64(routedPoolSize)))
	opts.MaxConnecting = cmp.Or(opts.MaxConnecting, new(uint64(routedConnecting)))
	return s.openClient(ctx, p.URI, opts)
}

func (s *Store) openClient(ctx context.Context, uri string, opts *options.ClientOptions) error {
	client, err := mongo.Connect(opts)
	if err != nil {
		return uriError(uri, err)
	}
	s.client = client
	s.db = s.database(databaseDefault) // for hello, which needs no role
	if err := s.ClockSync(ctx); err != nil {
		return s.connectError(uri, opts.Auth, err)
	}
	return nil
}

// borrow uses the caller's client, and waits until the server responds.
func (s *Store) borrow(ctx context.Context, p Params) error {
	if p.URI != "" || p.Monitor != nil {
		return errors.New("connect to MongoDB: Params.Client is set, so URI and Monitor must be empty: set them in the client's options")
	}
	s.borrowed = true
	s.hosts = "the address of Params.Client"
	s.client = p.Client
	s.db = s.database(databaseDefault)
	if err := s.ClockSync(ctx); err != nil {
		return s.connectError("", nil, err)
	}
	return nil
}

// database returns a database with the settings that the store relies on, whatever those of a borrowed
// client are.
func (s *Store) database(name string) *mongo.Database {
	if !s.borrowed {
		return s.client.Database(name)
	}
	return s.client.Database(name, options.Database().
		SetReadConcern(readconcern.Majority()).SetWriteConcern(durable()).SetReadPreference(readpref.Primary()).
		SetBSONOptions(bsonOptions()).SetRegistry(bson.NewRegistry()))
}

// Close closes the connections, unless they belong to Params.Client.
func (s *Store) Close(ctx context.Context) error {
	if s.borrowed || s.client == nil {
		return nil
	}
	return s.client.Disconnect(ctx)
}
