// Package container runs the MongoDB for tests in Docker, with testcontainers-go. It is separate
// from testdb so that test binaries need not link a Docker client.
package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	docker "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/mongodb"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/triggerd/triggerd/internal/testing/testdb"
)

const (
	// imageEnv names an image to use in place of imageDefault.
	imageEnv     = "TRIGGERD_TEST_MONGO_IMAGE"
	imageDefault = "mongo:8"
	// reaperEnv disables the container that removes others after a crash. It needs a second image,
	// which an engine without a registry does not have.
	reaperEnv = "TESTCONTAINERS_RYUK_DISABLED"
	// startTimeout includes the pull of the image.
	startTimeout = 5 * time.Minute
	// openFiles replaces the engine's default, which may be 1,024. MongoDB opens a file for each collection and index.
	openFiles = 16384
)

// ErrNoEngine means that no Docker engine answers.
var ErrNoEngine = errors.New("no Docker engine")

// Server is a replica set with one member, in a container.
type Server struct {
	URI       string
	container *mongodb.MongoDBContainer
}

// Start starts a server on a port of 127.0.0.1; "" picks one. It returns when the server accepts writes.
func Start(ctx context.Context, port string) (*Server, error) {
	if err := os.Setenv(reaperEnv, cmp.Or(os.Getenv(reaperEnv), "true")); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := checkEngine(ctx); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoEngine, err)
	}
	// mongodb.WithReplicaSet is not used, because it needs mongosh in the image.
	command := append([]string{"mongod", "--bind_ip_all"}, testdb.Args...)
	host := testcontainers.WithHostConfigModifier(func(c *docker.HostConfig) {
		c.Ulimits = []*docker.Ulimit{{Name: "nofile", Soft: openFiles, Hard: openFiles}}
		// The server has no password, so it listens on loopback only.
		c.PortBindings = network.PortMap{network.MustParsePort("27017/tcp"): {{HostIP: netip.MustParseAddr("127.0.0.1"), HostPort: port}}}
	})
	ready := testcontainers.WithWaitStrategy(wait.ForLog("Waiting for connections")) // the default needs a shell in the image
	started, err := mongodb.Run(ctx, cmp.Or(os.Getenv(imageEnv), imageDefault), testcontainers.WithCmd(command...), host, ready)
	s := &Server{container: started}
	if err == nil {
		s.URI, err = started.ConnectionString(ctx)
	}
	if err == nil {
		s.URI += "?directConnection=true"
		err = testdb.Initiate(ctx, s.URI, "127.0.0.1:27017")
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close removes the container with its data.
func (s *Server) Close() error {
	return testcontainers.TerminateContainer(s.container, testcontainers.StopTimeout(0))
}

func checkEngine(ctx context.Context) (err error) {
	defer func() {
		if r := recover(); r != nil { // testcontainers panics if it finds no socket
			err = fmt.Errorf("%v", r)
		}
	}()
	provider, err := testcontainers.NewDockerProvider()
	if err != nil {
		return err
	}
	return errors.Join(provider.Health(ctx), provider.Close())
}
