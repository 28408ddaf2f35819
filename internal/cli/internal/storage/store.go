// Package storage has the flags that choose a store, its seal key and the log, and opens them.
package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MongoFlags choose the database.
type MongoFlags struct {
	MongoURI     string        `name:"mongo-uri" help:"MongoDB connection string." placeholder:"URI"`
	Database     string        `help:"Database name; by default that of the URI, or triggerd." placeholder:"NAME"`
	StoreTimeout time.Duration `help:"Timeout of one database operation." default:"10s"`
}

// DataDefault is the file of the embedded store.
const DataDefault = "triggerd.db"

// StoreFlags choose where a server keeps everything.
type StoreFlags struct {
	Data     string `help:"Without --mongo-uri: the data file; triggerd.db in the working directory by default." placeholder:"FILE"`
	InMemory bool   `help:"Keep all data in memory. It is lost when the process exits."`
	MongoFlags
	SealFlags
}

// Check returns an error if the flags choose more than one store.
func (f *StoreFlags) Check() error {
	switch {
	case f.Data != "" && f.InMemory:
		return errors.New("--data (TRIGGERD_DATA) and --in-memory (TRIGGERD_IN_MEMORY) are both set: unset one of them")
	case f.MongoURI != "" && (f.Data != "" || f.InMemory):
		return errors.New("--mongo-uri (TRIGGERD_MONGO_URI) is set, and --data (TRIGGERD_DATA) or --in-memory (TRIGGERD_IN_MEMORY) too: choose one store, and unset the others")
	}
	return nil
}

// Open opens the store and its seal key. It returns how to close the store.
func (f *StoreFlags) Open(ctx context.Context, std output.Streams, log zerolog.Logger) (trigger.Store, trigger.Sealer, func(), error) {
	switch {
	case f.MongoURI != "":
		sealer, err := f.Sealer()
		if err != nil {
			return nil, nil, nil, err
		}
		store, closeFn, err := RequiredMongo(f.MongoFlags).Open(ctx, log)
		return store, sealer, closeFn, err
	case f.InMemory:
		log.Warn().Msg("IN MEMORY: all data is lost when this process exits")
		sealer, err := f.SealerOrNew()
		return boardmem.New(), sealer, func() {}, err
	}
	path, err := filepath.Abs(cmp.Or(f.Data, DataDefault))
	if err != nil {
		return nil, nil, nil, err
	}
	note := ""
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		note = " (new, empty)"
		if err := f.MakeKey(path); err != nil {
			return nil, nil, nil, err
		}
	}
	store, sealer, closeFn, err := OpenFile(path, f.SealFlags, "Stop that process, or choose another file with --data")
	if err == nil {
		err = std.Say("data is stored in %s%s", path, note)
	}
	return store, sealer, closeFn, err
}

// OpenFile opens the embedded store in a file, and its seal key. If another process has the
// file, the error ends with what to do.
func OpenFile(path string, f SealFlags, ifInUse string) (trigger.Store, trigger.Sealer, func(), error) {
	sealer, err := f.OrBeside(path).Sealer()
	if err != nil {
		return nil, nil, nil, err
	}
	store, err := boardmem.Open(path)
	if errors.Is(err, boardmem.ErrInUse) {
		err = fmt.Errorf("%w. %s", err, ifInUse)
	}
	return store, sealer, func() { _ = store.Close() }, err
}

// RequiredMongo is for commands that make no sense on a store that is gone
// with the process.
type RequiredMongo struct {
	MongoURI     string        `name:"mongo-uri" help:"MongoDB connection string." placeholder:"URI" required:""`
	Database     string        `help:"Database name; by default that of the URI, or triggerd." placeholder:"NAME"`
	StoreTimeout time.Duration `help:"Timeout of one database operation." default:"10s"`
}

// CheckExists rejects a database that does not exist, which MongoDB reads as an empty one.
func (f RequiredMongo) CheckExists(ctx context.Context, store *boardmongo.Store) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(f.StoreTimeout, trigger.StoreTimeoutDefault))
	defer cancel()
	names, err := store.Database().ListCollectionNames(ctx, map[string]any{})
	if err == nil && len(names) == 0 {
		return fmt.Errorf("MongoDB at %s has no database %q: check --database", store.Hosts(), store.Database().Name())
	}
	return err
}

// Connect opens the database without writing to it, and logs the store's warnings.
func (f RequiredMongo) Connect(ctx context.Context, log zerolog.Logger) (*boardmongo.Store, error) {
	if f.MongoURI == "" {
		return nil, tracker.Fieldf("--mongo-uri", "must not be empty")
	}
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: f.MongoURI, Database: f.Database, Timeout: f.StoreTimeout, Quiet: true})
	if err != nil {
		return nil, err
	}
	log.Info().Msg("database: using " + store.Database().Name() + " at " + store.Hosts())
	for _, w := range store.Warnings() {
		log.Warn().Msg("database: " + w.What + " " + w.Do)
	}
	return store, nil
}

// Open opens the database, with its schema applied, and returns how to close it.
func (f RequiredMongo) Open(ctx context.Context, log zerolog.Logger) (trigger.Store, func(), error) {
	store, err := f.Connect(ctx, log)
	if err != nil {
		return nil, nil, err
	}
	if err := store.SchemaApply(ctx, func(text string) { log.Info().Msg("schema: " + text) }); err != nil {
		CloseStore(store)
		return nil, nil, err
	}
	return store, func() { CloseStore(store) }, nil
}

// CloseStore disconnects from MongoDB, and waits at most five seconds.
func CloseStore(store *boardmongo.Store) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = store.Close(ctx)
}

// SealFlags choose the key that seals secrets.
type SealFlags struct {
	SealKeyFile string `help:"File with the key that seals secrets at rest, instead of TRIGGERD_SEAL_KEY." placeholder:"FILE"`
}

// Sealer loads the seal key from the variable or the file.
func (f SealFlags) Sealer() (trigger.Sealer, error) {
	return seal.Load(os.Getenv(seal.KeyEnv), f.SealKeyFile)
}

// Given reports whether the operator chose a key.
func (f SealFlags) Given() bool { return f.SealKeyFile != "" || os.Getenv(seal.KeyEnv) != "" }

// SealerOrNew returns a sealer with a new key if none is given, for a store that ends with
// the process.
func (f SealFlags) SealerOrNew() (trigger.Sealer, error) {
	if f.Given() {
		return f.Sealer()
	}
	return seal.Load(seal.NewKey(), "")
}

// KeyOf returns the file of the seal key that belongs to the embedded store in a file.
func KeyOf(data string) string { return data + ".key" }

// OrBeside chooses the key file beside a data file, unless a key is given or there is none.
func (f SealFlags) OrBeside(data string) SealFlags {
	if _, err := os.Stat(KeyOf(data)); err == nil && !f.Given() {
		f.SealKeyFile = KeyOf(data)
	}
	return f
}

// MakeKey makes the seal key for a new file of the embedded store, unless one is given or
// there.
func (f SealFlags) MakeKey(data string) error {
	if f.Given() {
		return nil
	}
	file, err := os.OpenFile(KeyOf(data), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("create the seal key beside --data: %w", err)
	}
	_, err = file.WriteString(seal.NewKey() + "\n")
	return errors.Join(err, file.Sync(), file.Close())
}

// LogFlags shape the log, which goes to standard error.
type LogFlags struct {
	LogLevel  string `help:"Minimum log level: ${enum}." enum:"debug,info,warn,error" default:"info"`
	LogFormat string `help:"Log format: ${enum}. auto is console on a terminal, otherwise json." enum:"auto,json,console" default:"auto"`
}

func init() { zerolog.TimeFieldFormat = time.RFC3339Nano } // a global of the package: set once

// Logger returns a logger with the chosen level and format.
func (f LogFlags) Logger(w io.Writer) zerolog.Logger {
	level, _ := zerolog.ParseLevel(f.LogLevel) // the enum admits only levels
	if f.LogFormat == "console" || (f.LogFormat == "auto" && output.Terminal(w)) {
		w = Console(w)
	}
	return zerolog.New(zerolog.SyncWriter(w)).Level(level).With().Timestamp().Logger()
}

// Console returns a writer that formats a log's JSON entries for people.
func Console(w io.Writer) io.Writer {
	return zerolog.ConsoleWriter{Out: w, TimeFormat: time.TimeOnly, NoColor: true}
}

// Warnings returns the log of a command that is not a server.
func Warnings(std output.Streams) zerolog.Logger {
	return zerolog.New(zerolog.ConsoleWriter{Out: std.Err, PartsExclude: []string{zerolog.TimestampFieldName}, NoColor: true}).Level(zerolog.WarnLevel)
}
