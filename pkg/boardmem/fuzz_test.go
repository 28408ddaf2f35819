package boardmem

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// allocated returns how many bytes the process has ever allocated.
func allocated() uint64 {
	s := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}

// storeFile returns the content of a store's file whose tree has branches.
func storeFile(tb testing.TB) []byte {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "triggerd.db")
	s, err := Open(path)
	require.NoError(tb, err)
	_, err = s.HeadLift(tb.Context(), "acme")
	require.NoError(tb, err)
	var events []trigger.Event
	var rows []trigger.Effect
	for i := range 20 {
		e := trigger.Event{TenantID: "acme", Seq: int64(i + 1), Source: trigger.SourceBoard, BoardEvent: tracker.BoardEvent{
			EID: fmt.Sprint("board:", i), Kind: tracker.KindCreated, CardID: "c1", After: &tracker.Snapshot{Title: strings.Repeat("t", 500), Labels: []string{"bug"}},
		}}
		events = append(events, e)
		rows = append(rows, trigger.Effect{ID: trigger.EffectID(e.ID(), "s1"), TenantID: "acme", Kind: trigger.KindLaunch, State: trigger.StatePending, Lane: "bot:b", EventSeq: e.Seq, Event: e})
	}
	require.NoError(tb, s.EventInsertMany(tb.Context(), "acme", events))
	_, err = s.EffectMaterialize(tb.Context(), "acme", rows)
	require.NoError(tb, err)
	require.NoError(tb, s.Close())
	file, err := os.ReadFile(path)
	require.NoError(tb, err)
	return file
}

// A file with wrong bytes gives an error or a store, soon and with little memory.
func FuzzFile(f *testing.F) {
	good := storeFile(f)
	for page := 0; page < len(good); page += os.Getpagesize() {
		if good[page+8] != 0 { // it is used
			for _, field := range []int{10, 12, 20, 24} { // of its header and its first element
				f.Add(uint32(page+field), []byte{0xff, 0xff, 0xff, 0x7f})
			}
		}
	}
	f.Fuzz(func(t *testing.T, at uint32, wrong []byte) {
		file := append([]byte(nil), good...)
		copy(file[int(at)%len(file):], wrong)
		path := filepath.Join(t.TempDir(), "triggerd.db")
		require.NoError(t, os.WriteFile(path, file, 0o600))
		before, done := allocated(), make(chan struct{})
		go func() {
			defer close(done)
			if _, err := Read(path); err != nil {
				return
			}
			if s, err := Open(path); err == nil {
				_ = s.Close()
			}
		}()
		select {
		case <-done:
			require.Less(t, allocated()-before, uint64(32<<20))
		case <-time.After(wait.Deadline):
			panic("the file is read for ever")
		}
	})
}

// One wrong byte can make bbolt read a page for ever, or the decoder take gigabytes of memory.
func TestDamagedFile(t *testing.T) {
	t.Parallel()
	good := storeFile(t)
	size := os.Getpagesize()
	damage := func(what string, wrong func(file []byte) bool) {
		file := slices.Clone(good)
		require.True(t, wrong(file), what)
		path := filepath.Join(t.TempDir(), "triggerd.db")
		require.NoError(t, os.WriteFile(path, file, 0o600))
		before := allocated()
		for _, open := range []func(string) (*Store, error){Read, Open} {
			_, err := open(path)
			require.ErrorIs(t, err, ErrDamaged, what)
			require.ErrorContains(t, err, path)
		}
		require.Less(t, allocated()-before, uint64(64<<20), what)
	}
	damage("a branch that leads to itself", func(file []byte) (done bool) {
		for at := 0; at < len(file); at += size {
			if kind, n := binary.NativeEndian.Uint16(file[at+8:]), int(binary.NativeEndian.Uint16(file[at+10:])); kind == branchPage {
				for i := range n {
					binary.NativeEndian.PutUint64(file[at+pageHeader+i*element+8:], uint64(at/size))
				}
				done = true
			}
		}
		return done
	})
	damage("the type of a field that no index uses, in one row", func(file []byte) bool {
		seq := []byte("event_seq\x00\x0f\x00") // of the 15th row
		wrong := bytes.ReplaceAll(file, append([]byte{0x12}, seq...), append([]byte{0x11}, seq...))
		return !bytes.Equal(file, wrong) && copy(file, wrong) > 0
	})
	damage("the length of a text", func(file []byte) bool {
		title := []byte("title\x00\xf5\x01\x00\x00") // and the length of 500 letters
		wrong := bytes.ReplaceAll(file, title, []byte("title\x00\xff\xff\xff\x7f"))
		return copy(file, wrong) > 0 && !bytes.Contains(file, title)
	})
}
