package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"golang.org/x/sync/errgroup"
)

// mongoServer is a mongod or a mongos.
type mongoServer struct {
	name   string
	client *mongo.Client
}

// cluster is a sharded cluster on this machine. Each shard is a replica set of one member, like the unsharded server.
type cluster struct {
	uri    string // of the router
	router mongoServer
	config mongoServer
	// shards begins with the primary shard.
	shards []mongoServer

	dir       string
	processes []*exec.Cmd
}

// startCluster starts a cluster whose first shard is the primary shard of a database.
func startCluster(ctx context.Context, shards int, database string) (_ *cluster, err error) {
	if *mongodPath == "" {
		return nil, errors.New("set -mongod")
	}
	c := &cluster{shards: make([]mongoServer, shards)}
	if c.dir, err = os.MkdirTemp("", "wholepath-cluster"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			c.stop()
		}
	}()
	var started errgroup.Group
	configHost, err := c.startSet(ctx, &started, &c.config, "config-server", "--configsvr")
	hosts := make([]string, shards)
	for i := 0; i < shards && err == nil; i++ {
		hosts[i], err = c.startSet(ctx, &started, &c.shards[i], shardName(i), "--shardsvr")
	}
	if err = errors.Join(err, started.Wait()); err != nil {
		return nil, err
	}
	host, err := c.run(ctx, filepath.Join(filepath.Dir(*mongodPath), "mongos"), "mongos", "--configdb", "config-server/"+configHost)
	if err != nil {
		return nil, err
	}
	c.uri = directURI(host)
	c.router.name = "mongos"
	if c.router.client, err = connectMongoAt(ctx, c.uri); err != nil {
		return nil, err
	}
	admin := c.router.client.Database("admin")
	for i, host := range hosts {
		if err := admin.RunCommand(ctx, bson.D{{Key: "addShard", Value: shardName(i) + "/" + host}}).Err(); err != nil {
			return nil, err
		}
	}
	return c, admin.RunCommand(ctx, bson.D{{Key: "enableSharding", Value: database}, {Key: "primaryShard", Value: shardName(0)}}).Err()
}

func shardName(i int) string { return fmt.Sprint("shard-", i+1) }

func directURI(host string) string { return "mongodb://" + host + "/?directConnection=true" }

// startSet starts a replica set. The server has its client once the group has ended.
func (c *cluster) startSet(ctx context.Context, started *errgroup.Group, server *mongoServer, name, role string) (host string, err error) {
	data := filepath.Join(c.dir, name)
	if err := os.Mkdir(data, 0o700); err != nil {
		return "", err
	}
	if host, err = c.run(ctx, *mongodPath, name, role, "--replSet", name, "--dbpath", data, "--wiredTigerCacheSizeGB", "0.5"); err != nil {
		return "", err
	}
	server.name = name
	started.Go(func() (err error) {
		server.client, err = connectMongoAt(ctx, directURI(host))
		return err
	})
	return host, nil
}

// run starts a server on a free port.
func (c *cluster) run(ctx context.Context, binary, name string, args ...string) (host string, err error) {
	free, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	host = free.Addr().String()
	if err := free.Close(); err != nil {
		return "", err
	}
	ip, port, _ := strings.Cut(host, ":")
	args = append(args, "--bind_ip", ip, "--port", port, "--nounixsocket", "--logpath", filepath.Join(c.dir, name+".log"))
	process := exec.CommandContext(ctx, binary, args...) //nolint:gosec // the database to measure
	if err := process.Start(); err != nil {
		return "", err
	}
	c.processes = append(c.processes, process)
	return host, nil
}

func (c *cluster) stop() {
	for _, process := range c.processes {
		_ = process.Process.Kill()
		_ = process.Wait()
	}
	_ = os.RemoveAll(c.dir)
}
