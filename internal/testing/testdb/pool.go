package testdb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
)

// EnvDisposable is set if the server ends with this run of the tests. Emptied databases then stay for other processes.
const EnvDisposable = "TRIGGERD_TEST_MONGO_DISPOSABLE"

// spare is a database that has the schema, and no other documents. To create all collections and indexes takes
// the server longer than most tests do.
type spare struct {
	Name string `bson:"_id"`
	// Schema is the result of describeSchema when the database was new.
	Schema string `bson:"schema"`
}

// pool has the spare databases of this process, while one of its tests holds a database.
var pool struct {
	sync.Mutex
	spares  []spare
	holders int
}

// withSharedPool calls use with the spare databases that processes have left on a disposable server.
func withSharedPool(uri string, use func(ctx context.Context, spares *mongo.Collection) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	client, err := mongo.Connect(options.Client().ApplyURI(uri))
	if err != nil {
		return err
	}
	defer func() { _ = client.Disconnect(ctx) }()
	return use(ctx, client.Database("testdb").Collection("spares"))
}

// Store opens a store on a database that no other test uses meanwhile. It is
// empty, and has its schema.
func Store(tb testing.TB) *boardmongo.Store {
	tb.Helper()
	uri := URI(tb)
	db, err := take(uri)
	var store *boardmongo.Store
	tb.Cleanup(func() {
		reusable := false
		if store != nil {
			reusable = reset(store, db) == nil
			closeStore(tb, store)
		}
		if err := release(uri, db, reusable); err != nil {
			tb.Errorf("release test database: %v", err)
		}
	})
	if err != nil {
		tb.Fatalf("take test database: %v", err)
	}
	store = connect(tb, db.Name)
	if db.Schema != "" {
		return store
	}
	if err := store.SchemaApply(tb.Context()); err != nil {
		tb.Fatalf("open test database: %v", err)
	}
	if db.Schema, err = describeSchema(tb.Context(), store.Database()); err != nil {
		tb.Fatalf("open test database: %v", err)
	}
	return store
}

// take returns a spare database, or else a new name without a schema. Call release also after an error.
func take(uri string) (spare, error) {
	if db, found := takeOwn(); found {
		return db, nil
	}
	db := spare{Name: newName()}
	if os.Getenv(EnvDisposable) == "" {
		return db, nil
	}
	err := withSharedPool(uri, func(ctx context.Context, spares *mongo.Collection) error {
		return spares.FindOneAndDelete(ctx, bson.D{}).Decode(&db)
	})
	if errors.Is(err, mongo.ErrNoDocuments) {
		return db, nil
	}
	return db, err
}

func takeOwn() (db spare, found bool) {
	pool.Lock()
	defer pool.Unlock()
	pool.holders++
	if len(pool.spares) == 0 {
		return spare{}, false
	}
	db = pool.spares[0]
	pool.spares = pool.spares[1:]
	return db, true
}

// release returns a database to the pool, or drops it. The last holder may be the process's last test, so it empties the pool.
func release(uri string, db spare, reusable bool) error {
	var unused []string
	var left []spare
	pool.Lock()
	pool.holders--
	if reusable {
		pool.spares = append(pool.spares, db)
	} else {
		unused = append(unused, db.Name)
	}
	if pool.holders == 0 {
		left = pool.spares
		pool.spares = nil
	}
	pool.Unlock()

	if os.Getenv(EnvDisposable) != "" && len(left) > 0 {
		return errors.Join(share(uri, left), drop(uri, unused...))
	}
	for _, db := range left {
		unused = append(unused, db.Name)
	}
	return drop(uri, unused...)
}

func share(uri string, left []spare) error {
	return withSharedPool(uri, func(ctx context.Context, spares *mongo.Collection) error {
		_, err := spares.InsertMany(ctx, left)
		return err
	})
}

// reset removes all documents but the schema's markers. It fails if the test has changed the schema.
func reset(store *boardmongo.Store, db spare) error {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	schema, err := describeSchema(ctx, store.Database())
	if err != nil {
		return err
	}
	if schema != db.Schema {
		return errors.New("the schema has changed")
	}
	names, err := store.Database().ListCollectionNames(ctx, bson.D{{Key: "name", Value: bson.D{{Key: "$ne", Value: "schema"}}}})
	for _, name := range names {
		_, deleteErr := store.Database().Collection(name).DeleteMany(ctx, bson.D{})
		err = errors.Join(err, deleteErr)
	}
	return err
}

// describeSchema returns a text with the number of indexes that the schema has added, and with its markers.
func describeSchema(ctx context.Context, db *mongo.Database) (string, error) {
	var stats struct{ Collections, Indexes int }
	if err := db.RunCommand(ctx, bson.D{{Key: "dbStats", Value: 1}}).Decode(&stats); err != nil {
		return "", err
	}
	cursor, err := db.Collection("schema").Find(ctx, bson.D{})
	if err != nil {
		return "", err
	}
	var markers []bson.Raw
	err = cursor.All(ctx, &markers)
	return fmt.Sprint(stats.Indexes-stats.Collections, markers), err // each collection has an index for _id
}
