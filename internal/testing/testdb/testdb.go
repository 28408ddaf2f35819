// Package testdb provides tests with a real MongoDB: the server of
// TRIGGERD_TEST_MONGO_URI, otherwise the one that `make testdb` runs. Without a server the
// tests are not skipped: they fail, and say how to start one. Only -short leaves them out.
package testdb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// EnvURI is the environment variable with the URI of the test database.
const EnvURI = "TRIGGERD_TEST_MONGO_URI"

// Port is where `make testdb` starts a server.
const Port = "27117"

var find = sync.OnceValues(func() (string, error) {
	if uri := os.Getenv(EnvURI); uri != "" {
		return uri, nil
	}
	conn, err := (&net.Dialer{Timeout: wait.Deadline}).Dial("tcp", "127.0.0.1:"+Port)
	if err != nil {
		return "", errors.New("run `make test`, which starts one, or run `make testdb` in another terminal")
	}
	return "mongodb://127.0.0.1:" + Port + "/?directConnection=true", conn.Close()
})

// URI returns the URI of the test database, or fails the test.
func URI(tb testing.TB) string {
	tb.Helper()
	tier.Needs(tb, "MongoDB")
	uri, err := find()
	if err != nil {
		tb.Fatalf("no test database: %v", err)
	}
	return uri
}

// Name returns a new database name, for tests that change the schema or measure what
// the server does. The database is dropped when the test ends.
func Name(tb testing.TB) string {
	tb.Helper()
	name := newName()
	uri := URI(tb)
	tb.Cleanup(func() {
		if err := drop(uri, name); err != nil {
			tb.Errorf("%v", err)
		}
	})
	return name
}

func newName() string { return "t_" + strings.ReplaceAll(uuid.NewString(), "-", "")[:20] }

func drop(uri string, names ...string) error {
	if len(names) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	client, err := mongo.Connect(options.Client().ApplyURI(uri)) // a store would reject some formats
	if err != nil {
		return err
	}
	defer func() { _ = client.Disconnect(ctx) }()
	for _, name := range names {
		if err := client.Database(name).Drop(ctx); err != nil {
			return fmt.Errorf("drop test database %s: %w", name, err)
		}
	}
	return nil
}

func connect(tb testing.TB, name string) *boardmongo.Store {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), wait.Deadline)
	defer cancel()
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: URI(tb), Database: name, Timeout: wait.Deadline})
	if err != nil {
		tb.Fatalf("open test database: %v", err)
	}
	return store
}

func closeStore(tb testing.TB, store *boardmongo.Store) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	if err := store.Close(ctx); err != nil {
		tb.Errorf("close test database: %v", err)
	}
}

// Root returns the root directory of the repository.
func Root() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("find the repository: no go.mod here or in a parent directory")
		}
		dir = parent
	}
}
