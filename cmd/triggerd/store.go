package main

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

	"github.com/triggerd/triggerd/internal/service/seal"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// mongoFlags choose the database.
type mongoFlags struct {
	MongoURI     string        `name:"mongo-uri" help:"MongoDB connection string." placeholder:"URI"`
	Database     string        `help:"Database name; by default that of the URI, or triggerd." placeholder:"NAME"`
	StoreTimeout time.Duration `help:"Timeout of one database operation." default:"10s"`
}

// dataDefault is the file of the embedded store.
const dataDefault = "triggerd.db"

// storeFlags choose where a server keeps everything.
type storeFlags struct {
	Data     string `help:"Without --mongo-uri: the data file; triggerd.db in the working directory by default." placeholder:"FILE"`
	InMemory bool   `help:"Keep all data in memory. It is lost when the process exits."`
	mongoFlags
	sealFlags
}

func (f *storeFlags) check() error {
	switch {
	case f.Data != "" && f.InMemory:
		return errors.New("--data (TRIGGERD_DATA) and --in-memory (TRIGGERD_IN_MEMORY) are both set: unset one of them")
	case f.MongoURI != "" && (f.Data != "" || f.InMemory):
		return errors.New("--mongo-uri (TRIGGERD_MONGO_URI) is set, and --data (TRIGGERD_DATA) or --in-memory (TRIGGERD_IN_MEMORY) too: choose one store, and unset the others")
	}
	return nil
}

// open opens the store and its seal key. It returns how to close the store.
func (f *storeFlags) open(ctx context.Context, std streams, log zerolog.Logger) (trigger.Store, trigger.Sealer, func(), error) {
	switch {
	case f.MongoURI != "":
		sealer, err := f.sealer()
		if err != nil {
			return nil, nil, nil, err
		}
		store, closeFn, err := requiredMongo(f.mongoFlags).open(ctx, log)
		return store, sealer, closeFn, err
	case f.InMemory:
		log.Warn().Msg("IN MEMORY: all data is lost when this process exits")
		sealer, err := f.sealerOrNew()
		return boardmem.New(), sealer, func() {}, err
	}
	path, err := filepath.Abs(cmp.Or(f.Data, dataDefault))
	if err != nil {
		return nil, nil, nil, err
	}
	note := ""
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		note = " (new, empty)"
		if err := f.makeKey(path); err != nil {
			return nil, nil, nil, err
		}
	}
	store, sealer, closeFn, err := openFile(path, f.sealFlags, "Stop that process, or choose another file with --data")
	if err == nil {
		err = std.say("data is stored in %s%s", path, note)
	}
	return store, sealer, closeFn, err
}

// openFile opens the embedded store in a file, and its seal key. If another process has the
// file, the error ends with what to do.
func openFile(path string, f sealFlags, ifInUse string) (trigger.Store, trigger.Sealer, func(), error) {
	sealer, err := f.orBeside(path).sealer()
	if err != nil {
		return nil, nil, nil, err
	}
	store, err := boardmem.Open(path)
	if errors.Is(err, boardmem.ErrInUse) {
		err = fmt.Errorf("%w. %s", err, ifInUse)
	}
	return store, sealer, func() { _ = store.Close() }, err
}

// requiredMongo is for commands that make no sense on a store that is gone
// with the process.
type requiredMongo struct {
	MongoURI     string        `name:"mongo-uri" help:"MongoDB connection string." placeholder:"URI" required:""`
	Database     string        `help:"Database name; by default that of the URI, or triggerd." placeholder:"NAME"`
	StoreTimeout time.Duration `help:"Timeout of one database operation." default:"10s"`
}

// connect opens the database without writing to it, and logs the store's warnings.
func (f requiredMongo) connect(ctx context.Context, log zerolog.Logger) (*boardmongo.Store, error) {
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

// open opens the database, with its schema applied, and returns how to close it.
func (f requiredMongo) open(ctx context.Context, log zerolog.Logger) (trigger.Store, func(), error) {
	store, err := f.connect(ctx, log)
	if err != nil {
		return nil, nil, err
	}
	if err := store.SchemaApply(ctx, func(text string) { log.Info().Msg("schema: " + text) }); err != nil {
		closeStore(store)
		return nil, nil, err
	}
	return store, func() { closeStore(store) }, nil
}

func closeStore(store *boardmongo.Store) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	_ = store.Close(ctx)
}

// sealFlags choose the key that seals secrets.
type sealFlags struct {
	SealKeyFile string `help:"File with the key that seals secrets at rest, instead of TRIGGERD_SEAL_KEY." placeholder:"FILE"`
}

func (f sealFlags) sealer() (trigger.Sealer, error) {
	return seal.Load(os.Getenv(seal.KeyEnv), f.SealKeyFile)
}

// given reports whether the operator chose a key.
func (f sealFlags) given() bool { return f.SealKeyFile != "" || os.Getenv(seal.KeyEnv) != "" }

// sealerOrNew returns a sealer with a new key if none is given, for a store that ends with
// the process.
func (f sealFlags) sealerOrNew() (trigger.Sealer, error) {
	if f.given() {
		return f.sealer()
	}
	return seal.Load(seal.NewKey(), "")
}

// keyOf returns the file of the seal key that belongs to the embedded store in a file.
func keyOf(data string) string { return data + ".key" }

// orBeside chooses the key file beside a data file, unless a key is given or there is none.
func (f sealFlags) orBeside(data string) sealFlags {
	if _, err := os.Stat(keyOf(data)); err == nil && !f.given() {
		f.SealKeyFile = keyOf(data)
	}
	return f
}

// makeKey makes the seal key for a new file of the embedded store, unless one is given or
// there.
func (f sealFlags) makeKey(data string) error {
	if f.given() {
		return nil
	}
	file, err := os.OpenFile(keyOf(data), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("create the seal key beside --data: %w", err)
	}
	_, err = file.WriteString(seal.NewKey() + "\n")
	return errors.Join(err, file.Sync(), file.Close())
}

// logFlags shape the log, which goes to standard error.
type logFlags struct {
	LogLevel  string `help:"Minimum log level: ${enum}." enum:"debug,info,warn,error" default:"info"`
	LogFormat string `help:"Log format: ${enum}. auto is console on a terminal, otherwise json." enum:"auto,json,console" default:"auto"`
}

func init() { zerolog.TimeFieldFormat = time.RFC3339Nano } // a global of the package: set once

func (f logFlags) logger(w io.Writer) zerolog.Logger {
	level, _ := zerolog.ParseLevel(f.LogLevel) // the enum admits only levels
	if f.LogFormat == "console" || f.LogFormat == "auto" && terminal(w) {
		w = zerolog.ConsoleWriter{Out: w, TimeFormat: time.TimeOnly, NoColor: true}
	}
	return zerolog.New(zerolog.SyncWriter(w)).Level(level).With().Timestamp().Logger()
}

// warnings returns the log of a command that is not a server.
func warnings(std streams) zerolog.Logger {
	return zerolog.New(zerolog.ConsoleWriter{Out: std.err, PartsExclude: []string{zerolog.TimestampFieldName}, NoColor: true}).Level(zerolog.WarnLevel)
}

// terminal reports whether somebody watches what is written.
func terminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
