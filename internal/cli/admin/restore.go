package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// RestoreCmd is `triggerd restore`.
type RestoreCmd struct {
	File   string `arg:"" help:"The archive that triggerd backup wrote; - for standard input."`
	Resume bool   `env:"-" help:"Don't pause launches and the timers of keyed cards, and don't list those that may repeat."`
	Data   string `help:"Without --mongo-uri: the data file to create; triggerd.db in the working directory by default." placeholder:"FILE"`
	storage.MongoFlags
	storage.SealFlags
}

// Help implements kong.HelpProvider.
func (RestoreCmd) Help() string {
	return `The target is an empty database or a new file, whichever store the backup came from. The archive is verified first. The seal key is only used to check that it decrypts the secrets.

    triggerd restore triggerd.backup.gz`
}

// Run verifies an archive and restores it.
func (c *RestoreCmd) Run(ctx context.Context, std output.Streams) error {
	if err := (&storage.StoreFlags{Data: c.Data, MongoFlags: c.MongoFlags}).Check(); err != nil {
		return err
	}
	path := cmp.Or(c.Data, storage.DataDefault)
	key := c.SealFlags
	if _, err := os.Stat(storage.KeyOf(path)); err == nil && c.MongoURI == "" && !key.Given() {
		key.SealKeyFile = storage.KeyOf(path)
	}
	sealer, err := key.Sealer()
	if err != nil {
		return err
	}
	in, err := openSeekable(c.File)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	sum := sha256.New()
	if _, err := archive.Read(io.TeeReader(in, sum), documentProgress(ctx, std, "verifying")); err != nil {
		return fmt.Errorf("verify %s: %w. Nothing was restored", streamName(c.File, "standard input"), err)
	}
	if _, err := in.Seek(0, io.SeekStart); err != nil {
		return err
	}
	r := &archive.Restore{Archive: in, Progress: documentProgress(ctx, std, "restoring"), Resume: c.Resume}
	target := path
	var secrets []trigger.SealedSecrets
	finish := func(ctx context.Context, store trigger.Store) error {
		if mongo, ok := store.(*boardmongo.Store); ok {
			target = "the database " + mongo.Database().Name()
		}
		for _, tenant := range r.Tenants {
			list, _ := trigger.ListSealedSecrets(ctx, store, tenant) // they only serve a warning
			secrets = append(secrets, slices.DeleteFunc(list, func(s trigger.SealedSecrets) bool { return len(s.Values) == 0 })...)
		}
		return r.Finish(ctx, store)
	}
	if c.MongoURI != "" {
		err = boardmongo.Load(ctx, boardmongo.Params{URI: c.MongoURI, Database: c.Database, Timeout: c.StoreTimeout}, r.Documents, finish)
	} else if err = boardmem.Load(ctx, path, r.Documents, finish); err == nil && len(secrets) == 0 {
		err = c.MakeKey(path) // as serve does for a new file
	}
	if err != nil {
		return err
	}
	c.checkSecrets(std, sealer, secrets)
	if c.MongoURI == "" && r.BoardChanges > 0 {
		std.Note("Warning: only MongoDB applies the changes in board_outbox, and the archive has %d. They stay in the file and in its backups.", r.BoardChanges)
	}
	if c.MongoURI == "" && r.CardChanges > 0 {
		std.Note("Warning: only MongoDB applies the changes in card_outbox, and the archive has %d. They stay in the file and in its backups.", r.CardChanges)
	}
	if c.MongoURI == "" && r.Outbox > 0 {
		std.Note("Warning: only MongoDB sends the documents of event_outbox, and the archive has %d. They stay in the file and in its backups.", r.Outbox)
	}
	err = std.Say("restored %d documents to %s, from the backup of %s; SHA-256 %x", r.Count, target, r.BeganAt.UTC().Format(time.RFC3339), sum.Sum(nil))
	if err != nil || c.Resume {
		return err
	}
	return printRepeats(std, r)
}

// openSeekable opens a file that can be read twice. It copies a pipe to a temporary file.
func openSeekable(path string) (*os.File, error) {
	in := os.Stdin
	if path != "-" {
		var err error
		if in, err = os.Open(path); err != nil {
			return nil, err
		}
		if info, err := in.Stat(); err == nil && info.Mode().IsRegular() {
			return in, nil
		}
		defer func() { _ = in.Close() }()
	}
	spool, err := os.CreateTemp("", "triggerd-restore-")
	if err != nil {
		return nil, err
	}
	_ = os.Remove(spool.Name()) // now, so that a crash leaves nothing behind
	if _, err = io.Copy(spool, in); err == nil {
		_, err = spool.Seek(0, io.SeekStart)
	}
	if err != nil {
		_ = spool.Close()
		return nil, fmt.Errorf("copy %s to a temporary file: %w", path, err)
	}
	return spool, nil
}

// checkSecrets warns if the key that serve would use does not decrypt the secrets.
func (c *RestoreCmd) checkSecrets(std output.Streams, sealer trigger.Sealer, secrets []trigger.SealedSecrets) {
	closed := slices.DeleteFunc(secrets, func(s trigger.SealedSecrets) bool {
		return !slices.ContainsFunc(s.Values, func(v trigger.Sealed) bool {
			_, err := sealer.Open(s.Owner, v)
			return err != nil
		})
	})
	if len(closed) == 0 {
		return
	}
	where := "TRIGGERD_SEAL_KEY or --seal-key-file"
	if c.MongoURI == "" {
		where = storage.KeyOf(cmp.Or(c.Data, storage.DataDefault)) + ", " + where
	}
	std.Note("Warning: the seal key is missing, or does not decrypt some secrets (bots and connections: %d, such as %s). "+
		"Before you start a server, provide the key that was in use at the time of the backup, in %s.", len(closed), closed[0].What, where)
}

func printRepeats(std output.Streams, r *archive.Restore) error {
	if err := std.Say("Launches that may repeat, because they may have been sent since the backup: %d", r.RepeatCount); err != nil {
		return err
	}
	if len(r.Repeats) > 0 {
		rows := [][]string{{"TENANT", "LAUNCH", "BOT", "STATE", "REPLAY", "KEY"}}
		for _, e := range r.Repeats {
			rows = append(rows, []string{e.TenantID, trigger.ShortID(e.ID), tracker.NameOf(e.BotID), string(e.State), string(e.Replay), e.IdempotencyKey()})
		}
		if err := output.PrintTable(std.Out, rows); err != nil {
			return err
		}
	}
	const later = "Once a server runs, `triggerd launches ls --state pending` lists them."
	if more := r.RepeatCount - len(r.Repeats); more > 0 {
		std.Note("Launches that are not listed: %d. %s", more, later)
	}
	if r.Unmatched > 0 {
		std.Note("Changes that were still being matched: up to %d. Their launches may repeat too. %s", r.Unmatched, later)
	}
	if err := printSchedules(std, r.Schedules); err != nil {
		return err
	}
	if p := r.EarlierPause; p != nil && p.BackupAt.IsZero() {
		std.Note("All launches were already paused in the backup, by %s. Resuming ends that pause too.", pauser(p))
	}
	if err := printTimers(std, r); err != nil {
		return err
	}
	return std.Say("Launches are paused. Start a server, discard those that must not repeat, then run `triggerd resume --fleet`.")
}

// pauser returns who has set a pause, and why.
func pauser(p *trigger.Pause) string {
	if p.Note == "" {
		return p.By
	}
	return fmt.Sprintf("%s (%q)", p.By, p.Note)
}

func printTimers(std output.Streams, r *archive.Restore) error {
	if r.Timers == 0 {
		return nil
	}
	if err := std.Say("Timers and sweeps of keyed cards that the pause holds: %d. Those that are due, and may have fired since the backup: %d", r.Timers, r.DueTimers); err != nil {
		return err
	}
	return std.Say("Before you resume, have the application import all its cards. triggerd then checks the timers and sweeps against the imported cards.")
}

func printSchedules(std output.Streams, schedules []archive.Schedule) error {
	if len(schedules) == 0 {
		return nil
	}
	if err := std.Say("Schedules whose last times may repeat, because they may have fired since the backup: %d", len(schedules)); err != nil {
		return err
	}
	rows := [][]string{{"TENANT", "TRIGGER", "LAST TIME"}}
	for _, s := range schedules {
		rows = append(rows, []string{s.TenantID, s.Name, s.At.UTC().Format(time.RFC3339)})
	}
	return output.PrintTable(std.Out, rows)
}
