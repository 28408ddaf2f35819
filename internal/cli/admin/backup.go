package admin

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/store/archive"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// progressEvery is how often backup and restore report their progress.
const progressEvery = 2 * time.Second

// BackupCmd is `triggerd backup`.
type BackupCmd struct {
	File string `arg:"" help:"The archive to write; - for standard output."`
	call.APIFlags
}

// Help implements kong.HelpProvider.
func (BackupCmd) Help() string {
	return `Replicas may keep running. A server requires an admin's token. Secrets stay encrypted, so keep the seal key too.

    triggerd backup triggerd.backup.gz`
}

// Run writes an archive, and verifies it on the way.
func (c *BackupCmd) Run(ctx context.Context, std output.Streams) error {
	name := streamName(c.File, "standard output")
	var summary archive.Summary
	sum := sha256.New()
	err := writeArchive(c.File, std.Out, func(out io.Writer) error {
		return c.stream(ctx, std, func(in io.Reader) (err error) {
			w := bufio.NewWriter(io.MultiWriter(out, sum))
			summary, err = archive.Read(io.TeeReader(in, w), documentProgress(ctx, std, "backing up"))
			return cmp.Or(w.Flush(), err) // to the reader, a failed write looks like a damaged archive
		})
	})
	if err != nil {
		return fmt.Errorf("back up to %s: %w", name, cmp.Or(context.Cause(ctx), err))
	}
	std.Note("backed up %d documents to %s; SHA-256 %x", summary.Count, name, sum.Sum(nil))
	return nil
}

// streamName returns the path, or the name of the stream that "-" stands for.
func streamName(path, stream string) string {
	if path == "-" {
		return stream
	}
	return path
}

// stream calls read with a backup of the server or the store.
func (c *BackupCmd) stream(ctx context.Context, std output.Streams, read func(io.Reader) error) error {
	if c.Server != "" || (c.MongoURI != "" && c.Data != "") { // With rejects the latter
		return c.With(ctx, std, func(a *call.APIClient) error {
			body, err := a.Download(ctx, client.Path("backup"))
			if err != nil {
				return call.Missing(err, "a backup requires an admin's token, and a server of a version that has `triggerd backup`")
			}
			defer func() { _ = body.Close() }()
			return read(body)
		})
	}
	var store trigger.Store
	var closeFn func()
	var err error
	if c.MongoURI != "" {
		store, _, closeFn, err = c.OpenDatabase(ctx, std, false)
	} else {
		store, _, closeFn, err = c.OpenDataFile(std)
	}
	if err != nil {
		return err
	}
	defer closeFn()
	r, w := io.Pipe()
	written := make(chan error, 1)
	go func() { written <- errors.Join(archive.Write(ctx, w, store), w.Close()) }()
	err = errors.Join(read(r), r.Close())
	if cause := <-written; cause != nil && !errors.Is(cause, io.ErrClosedPipe) {
		return cause
	}
	return err
}

// writeArchive calls write with the destination. A regular file appears, or is replaced, only if write succeeds.
func writeArchive(path string, stdout io.Writer, write func(io.Writer) error) error {
	if path == "-" {
		if f, ok := stdout.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
			return errors.New("standard output is a terminal: redirect it, or name a file")
		}
		return write(stdout)
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	switch info, err := os.Stat(path); {
	case err != nil: // creating the file reports all but its absence
	case !info.Mode().IsRegular():
		out, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		return errors.Join(write(out), out.Close())
	case info.Size() > 0 && !isArchive(path):
		return errors.New("the file exists and is not a backup: choose another name")
	}
	return atomicfile.Write(path, write)
}

func isArchive(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	_, err = archive.NewReader(f)
	return !errors.Is(err, archive.ErrNotArchive)
}

// documentProgress returns a function that counts documents, reports them on standard error, and fails when ctx has ended.
func documentProgress(ctx context.Context, std output.Streams, doing string) archive.Put {
	documents, bytes := 0, 0
	var reported time.Time
	return func(collection string, doc []byte) error {
		documents++
		bytes += len(doc)
		if documents == 1 {
			std.Note("%s…", doing)
			reported = time.Now()
		} else if time.Since(reported) >= progressEvery {
			std.Note("%s: %d documents, %d MiB, now at %s", doing, documents, bytes>>20, collection)
			reported = time.Now()
		}
		return context.Cause(ctx)
	}
}
