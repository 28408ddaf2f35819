package testdb

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/tier"
)

// ReplicaSetParams describes a ReplicaSet.
type ReplicaSetParams struct {
	Name    string // "rs0" if empty
	Members int
	// KeyFile authenticates the members to each other. If it is empty, the set gets its own.
	KeyFile string
	// Args are further arguments of each mongod, such as --shardsvr.
	Args []string
}

// ReplicaSet is a replica set with authentication and MongoDB's default timeouts, for one test.
//
// Each fault returns the time at which there was a primary again, once all members are back.
type ReplicaSet struct {
	Name    string
	Members []*Server

	tb   testing.TB
	root *options.Credential
}

// KeyFile writes a new key file for the members of a cluster, and returns its path.
func KeyFile(tb testing.TB) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "key")
	require.NoError(tb, os.WriteFile(path, []byte(rand.Text()), 0o600))
	return path
}

// StartReplicaSet starts a replica set, and returns when it has a primary. It ends with the test.
func StartReplicaSet(tb testing.TB, p ReplicaSetParams) *ReplicaSet {
	tb.Helper()
	tier.Needs(tb, "MongoDB")
	rs := &ReplicaSet{Name: cmp.Or(p.Name, "rs0"), tb: tb}
	args := append([]string{
		"--replSet", rs.Name, "--keyFile", cmp.Or(p.KeyFile, KeyFile(tb)), "--wiredTigerCacheSizeGB", "0.5", "--oplogSize", "200",
		"--setParameter", "enableTestCommands=1", "--setParameter", "diagnosticDataCollectionEnabled=false",
	}, p.Args...)
	var members bson.A
	for i := range p.Members {
		s, err := newServer(tb.Context(), "", args)
		require.NoError(tb, err)
		tb.Cleanup(func() { _ = s.Close() })
		s.ready = func(ctx context.Context) error {
			return poll(ctx, func() error { return s.command(ctx, nil, bson.D{{Key: "ping", Value: 1}}, nil) })
		}
		require.NoError(tb, s.Start(tb.Context()))
		rs.Members = append(rs.Members, s)
		members = append(members, bson.M{"_id": i, "host": s.Host()})
	}
	rs.Run(rs.Members[0], bson.D{{Key: "replSetInitiate", Value: bson.M{"_id": rs.Name, "members": members}}}, nil)
	rs.awaitAll()
	// Only the first user can be created without signing in.
	root := &options.Credential{Username: "root", Password: rand.Text()}
	rs.createUser(root.Username, root.Password, "root", "admin")
	rs.root = root
	return rs
}

// Hosts returns the members' addresses, separated by commas.
func (rs *ReplicaSet) Hosts() string {
	var hosts []string
	for _, m := range rs.Members {
		hosts = append(hosts, m.Host())
	}
	return strings.Join(hosts, ",")
}

// User creates the user that the docs ask for, with only readWrite on a database, and returns its URI.
func (rs *ReplicaSet) User(database string) string {
	rs.tb.Helper()
	password := rand.Text()
	rs.createUser(database, password, "readWrite", database)
	return fmt.Sprintf("mongodb://%s:%s@%s/%s?replicaSet=%s&authSource=admin", database, password, rs.Hosts(), database, rs.Name)
}

func (rs *ReplicaSet) createUser(name, password, role, database string) {
	rs.tb.Helper()
	rs.Run(rs.Primary(), bson.D{
		{Key: "createUser", Value: name},
		{Key: "pwd", Value: password},
		{Key: "roles", Value: bson.A{bson.M{"role": role, "db": database}}},
		{Key: "writeConcern", Value: bson.M{"w": len(rs.Members)}},
	}, nil)
}

// Run runs an admin command on a member as root. reply may be nil.
func (rs *ReplicaSet) Run(member *Server, command bson.D, reply any) {
	rs.tb.Helper()
	require.NoError(rs.tb, member.command(rs.tb.Context(), rs.root, command, reply), command[0].Key)
}

// Primary waits until there is a primary, and returns it.
func (rs *ReplicaSet) Primary() *Server {
	rs.tb.Helper()
	return rs.primaryAmong(rs.Members)
}

// StepDown has the primary hand over to another member, as in planned maintenance.
func (rs *ReplicaSet) StepDown() (elected time.Time) {
	rs.tb.Helper()
	old, others := rs.split()
	rs.Run(old, bson.D{{Key: "replSetStepDown", Value: 10}, {Key: "secondaryCatchUpPeriodSecs", Value: 10}}, nil)
	return rs.recover(others)
}

// KillPrimary kills the primary, and restarts it after the election.
func (rs *ReplicaSet) KillPrimary() (elected time.Time) {
	rs.tb.Helper()
	old, others := rs.split()
	old.Kill()
	return rs.recover(others)
}

// Rollback lets the primary take writes that no other member receives, and kills it. It fails the test
// unless that member undoes them when it returns.
func (rs *ReplicaSet) Rollback() (elected time.Time) {
	rs.tb.Helper()
	old, others := rs.split()
	var before, after struct{ Repl struct{ RBID int } }
	rs.Run(old, bson.D{{Key: "serverStatus", Value: 1}}, &before)
	rs.replicate(others, false)
	// A batch that was being fetched may still arrive, and then all clients wait for a majority.
	time.Sleep(2 * time.Second)
	rs.Run(old, bson.D{{Key: "insert", Value: "rolled_back"}, {Key: "documents", Value: bson.A{bson.M{}}}, {Key: "writeConcern", Value: bson.M{"w": 1, "j": true}}}, nil)
	old.Kill()
	rs.replicate(others, true)
	elected = rs.recover(others)
	rs.await("a rollback", func(ctx context.Context) error {
		if err := old.command(ctx, rs.root, bson.D{{Key: "serverStatus", Value: 1}}, &after); err != nil {
			return err
		}
		return unless(after.Repl.RBID > before.Repl.RBID)
	})
	rs.awaitAll()
	return elected
}

// LoseMajority kills all secondaries until the primary steps down. The writes that it took meanwhile
// fail, and yet they take effect later, because only that member can win the next election.
func (rs *ReplicaSet) LoseMajority() (elected time.Time) {
	rs.tb.Helper()
	others := rs.KillSecondaries()
	time.Sleep(12 * time.Second) // longer than the driver waits for a primary, so that the next command fails too
	require.NoError(rs.tb, others[0].Start(rs.tb.Context()))
	return rs.recover(rs.Members)
}

// KillSecondaries kills all secondaries, and returns them once the primary has stepped down.
func (rs *ReplicaSet) KillSecondaries() []*Server {
	rs.tb.Helper()
	old, others := rs.split()
	for _, m := range others {
		m.Kill()
	}
	rs.await("the primary to step down", func(ctx context.Context) error { return unless(old.role(ctx).Secondary) })
	return others
}

// StopReplication keeps all members running, but lets no secondary receive writes until resume.
func (rs *ReplicaSet) StopReplication() (resume func()) {
	rs.tb.Helper()
	_, others := rs.split()
	rs.replicate(others, false)
	time.Sleep(2 * time.Second) // a batch that was being fetched may still arrive
	return func() { rs.replicate(others, true) }
}

func (rs *ReplicaSet) replicate(members []*Server, on bool) {
	rs.tb.Helper()
	mode := "alwaysOn"
	if on {
		mode = "off"
	}
	for _, m := range members {
		rs.Run(m, bson.D{{Key: "configureFailPoint", Value: "stopReplProducer"}, {Key: "mode", Value: mode}}, nil)
	}
}

// recover waits for an election among the candidates, and then restarts the members that are down.
func (rs *ReplicaSet) recover(candidates []*Server) (elected time.Time) {
	rs.tb.Helper()
	rs.primaryAmong(candidates)
	elected = time.Now()
	for _, m := range rs.Members {
		require.NoError(rs.tb, m.Start(rs.tb.Context()))
	}
	rs.awaitAll()
	return elected
}

func (rs *ReplicaSet) split() (primary *Server, others []*Server) {
	rs.tb.Helper()
	primary = rs.Primary()
	return primary, slices.DeleteFunc(slices.Clone(rs.Members), func(m *Server) bool { return m == primary })
}

func (rs *ReplicaSet) primaryAmong(members []*Server) *Server {
	rs.tb.Helper()
	var i int
	rs.await("a primary", func(ctx context.Context) error {
		i = slices.IndexFunc(members, func(m *Server) bool { return m.role(ctx).IsWritablePrimary })
		return unless(i >= 0)
	})
	return members[i]
}

func (rs *ReplicaSet) awaitAll() {
	rs.tb.Helper()
	_, others := rs.split()
	for _, m := range others {
		rs.await("a secondary", func(ctx context.Context) error { return unless(m.role(ctx).Secondary) })
	}
}

func (rs *ReplicaSet) await(what string, check func(ctx context.Context) error) {
	rs.tb.Helper()
	ctx, cancel := context.WithTimeout(rs.tb.Context(), 2*startTimeout)
	defer cancel()
	require.NoError(rs.tb, poll(ctx, func() error { return check(ctx) }), "waiting for %s", what)
}

type role struct{ IsWritablePrimary, Secondary bool }

// role returns the zero value if the server is down.
func (s *Server) role(ctx context.Context) (r role) {
	select {
	case <-s.exited:
	default:
		_ = s.command(ctx, nil, bson.D{{Key: "hello", Value: 1}}, &r)
	}
	return r
}

// command runs an admin command on a new connection, which no earlier fault has affected.
func (s *Server) command(ctx context.Context, user *options.Credential, command bson.D, reply any) error {
	opts := options.Client().ApplyURI(s.URI).SetServerSelectionTimeout(10 * time.Second)
	opts.Auth = user
	client, err := mongo.Connect(opts)
	if err != nil {
		return err
	}
	defer func() { _ = client.Disconnect(context.WithoutCancel(ctx)) }()
	result := client.Database("admin").RunCommand(ctx, command)
	if reply == nil {
		return result.Err()
	}
	return result.Decode(reply)
}

func unless(done bool) error {
	if done {
		return nil
	}
	return errors.New("not yet")
}

// poll calls check until it succeeds or ctx ends.
func poll(ctx context.Context, check func() error) error {
	for {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(200 * time.Millisecond):
		}
	}
}
