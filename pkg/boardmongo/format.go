package boardmongo

import (
	"context"
	"errors"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/storeformat"
)

// The documents of the collection `schema`. A database with neither has format 2.
const (
	formatKey = "format" // {_id: "format", format: 2}
	// format1Key is a document that only versions with format 1 wrote.
	format1Key = "indexes"
)

type formatMarker struct {
	Key    string `bson:"_id"`
	Format int    `bson:"format"`
	// Unfinished names the command that is writing the database, or was interrupted. Until it has
	// finished, only that command opens the database.
	Unfinished string `bson:"unfinished,omitempty"`
	// Owner identifies the process that runs the command.
	Owner string `bson:"owner,omitempty"`
	// NoFallback is set for an installation that was created after version 0.5.0. A URI that names
	// another database never opens it.
	NoFallback bool `bson:"no_fallback,omitempty"`
}

// currentKeys matches the tenants of format 2. Those of format 1 have no leading slash.
var currentKeys = idsAfter("", "")

// ConnectToMigrate is Connect for `triggerd migrate`: it also opens a database of format 1, and one
// whose migration was interrupted. The ports must not be used on such a database.
func ConnectToMigrate(ctx context.Context, p Params) (*Store, error) {
	p.command = storeformat.Migrate
	return Connect(ctx, p)
}

// checkFormat rejects a database whose format this version does not support, or that a command other
// than the given one has left unfinished. It only reads.
func (s *Store) checkFormat(ctx context.Context, command string) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	cursor, err := s.db.Collection(collSchema).Find(ctx, bson.D{{Key: "_id", Value: in([]string{formatKey, format1Key})}})
	if err != nil {
		return err
	}
	var markers []formatMarker
	if err := cursor.All(ctx, &markers); err != nil {
		return fmt.Errorf("read the format marker: %w", err)
	}
	hasFormat1 := false
	for _, m := range markers {
		if m.Key == format1Key {
			hasFormat1 = true
		} else if m.Unfinished != "" && m.Unfinished != command {
			return fmt.Errorf("the data is incomplete, because `triggerd %s` is running or was interrupted. Wait for it, or run it again", m.Unfinished)
		} else if err := storeformat.Check(m.Format); err != nil {
			return err
		}
	}
	if !hasFormat1 || command == storeformat.Migrate {
		return nil
	}
	mixed, err := s.contains(ctx, s.db, collTenants, currentKeys)
	if err != nil {
		return err
	}
	if !mixed {
		return storeformat.Check(1)
	}
	s.warnings = append(s.warnings, Problem{
		What: fmt.Sprintf("The database %s also has data of format 1, whose boards are not shown and whose triggers do not fire.", s.db.Name()),
		Do:   "Stop all replicas, take a backup, and run `triggerd migrate`. Until then, do not use its webhooks or tokens (docs/ops/upgrade.md).",
	})
	return nil
}

// markFormat writes the format marker if the database has none. It is the first write to a new database.
func (s *Store) markFormat(ctx context.Context) error {
	foreign, err := s.foreignCollection(ctx)
	if err != nil {
		return err
	}
	if foreign != "" {
		return fmt.Errorf("the collection %s of the database %s belongs to another program, so nothing was changed. %s", foreign, s.db.Name(), foreignAdvice)
	}
	older, err := s.hasInstallation(ctx, s.db) // early versions wrote no marker
	if err != nil {
		return fmt.Errorf("write the format marker: %w", err)
	}
	marker := formatMarker{Key: formatKey, Format: storeformat.Current, NoFallback: !older}
	ctx, cancel := s.op(ctx)
	defer cancel()
	_, err = s.db.Collection(collSchema).UpdateOne(ctx, bson.D{{Key: "_id", Value: formatKey}},
		bson.D{{Key: "$setOnInsert", Value: marker}}, options.UpdateOne().SetUpsert(true))
	if err != nil && !mongo.IsDuplicateKeyError(err) { // another replica wrote it
		return fmt.Errorf("write the format marker: %w", err)
	}
	return nil
}

// contains reports whether a document of the collection matches the filter.
func (s *Store) contains(ctx context.Context, db *mongo.Database, coll string, filter bson.D) (bool, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	err := db.Collection(coll).FindOne(ctx, filter, options.FindOne().SetProjection(asc("_id"))).Err()
	if errors.Is(err, mongo.ErrNoDocuments) {
		return false, nil
	}
	return err == nil, err
}
