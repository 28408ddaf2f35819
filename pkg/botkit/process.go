package botkit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/filelock"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// The file of a process is named by its id and processSuffix. It is locked while the process lives, and is
	// empty unless that was shut down.
	processSuffix = ".process"
	// endedMax is how many ended processes a fetch can name.
	endedMax = 20
	// endedFor is how long fetches name them. After a power cut, the server may still give a launch to their last fetch.
	endedFor = 2 * fetchWait
)

var processFile = lazyregexp.MustCompile(`^([A-Z2-7]{26})\` + processSuffix + `$`)

// process is one call of Puller.Run. Its id begins those of its fetches, by which the server knows its runs.
type process struct {
	id, dir string
	close   func()
	// ended are earlier processes in dir, newest first, which fetches have named since firstFetch.
	ended      []trigger.EndedProcess
	firstFetch time.Time
}

// register records a process that shuts down when ctx ends. If dir is empty or can't be written, as on a full
// disk, the process works all the same, and the runs that it leaves behind time out.
func register(ctx context.Context, dir string) *process {
	p := &process{dir: dir, close: func() {}}
	if dir == "" {
		return p
	}
	p.id = rand.Text()[:26]
	p.findEnded()
	file, err := p.lock()
	if err != nil {
		return p
	}
	mark := sync.OnceFunc(func() {
		_, _ = file.WriteString("shut down\n")
		_ = file.Sync()
	})
	stop := context.AfterFunc(ctx, mark) // at once, because a service manager may not wait for the runs
	p.close = func() {
		stop()
		mark()
		_ = file.Close()
	}
	return p
}

func (p *process) path(id string) string { return filepath.Join(p.dir, id+processSuffix) }

// lock creates the process's file. That gets its name only when it is locked, so nobody takes it for an ended one's.
func (p *process) lock() (*os.File, error) {
	if err := os.MkdirAll(p.dir, 0o750); err != nil {
		return nil, err
	}
	file, err := filelock.Lock(filepath.Join(p.dir, p.id))
	if err != nil {
		return nil, err
	}
	if err := os.Rename(file.Name(), p.path(p.id)); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if dir, err := os.Open(p.dir); err == nil {
		_ = dir.Sync()
		_ = dir.Close()
	}
	return file, nil
}

// findEnded finds the processes whose lock is free.
func (p *process) findEnded() {
	changed := make(map[string]time.Time)
	entries, _ := os.ReadDir(p.dir)
	for _, entry := range entries {
		match := processFile.FindStringSubmatch(entry.Name())
		if match == nil {
			continue
		}
		id := match[1]
		file, err := filelock.Lock(p.path(id))
		if err != nil {
			continue
		}
		if info, err := file.Stat(); err == nil {
			changed[id] = info.ModTime()
			p.ended = append(p.ended, trigger.EndedProcess{ID: id, ShutDown: info.Size() > 0})
		}
		_ = file.Close()
	}
	slices.SortFunc(p.ended, func(a, b trigger.EndedProcess) int { return changed[b.ID].Compare(changed[a.ID]) })
	p.keepEnded(min(len(p.ended), endedMax))
}

// keepEnded forgets all but the n newest ended processes.
func (p *process) keepEnded(n int) {
	for _, old := range p.ended[n:] {
		_ = os.Remove(p.path(old.ID))
	}
	p.ended = p.ended[:n]
}

func (p *process) newFetchID() string { return strings.TrimPrefix(p.id+"-"+uuid.NewString(), "-") }

// fetched records that a fetch has succeeded.
func (p *process) fetched() {
	p.firstFetch = cmp.Or(p.firstFetch, time.Now())
	if time.Since(p.firstFetch) > endedFor {
		p.keepEnded(0)
	}
}
