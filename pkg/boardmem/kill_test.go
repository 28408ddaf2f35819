package boardmem

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// writerEnv has the path of a file. It makes the test binary a process that writes to the
// file, or can't write to it if there is an argument.
const writerEnv = "TRIGGERD_TEST_WRITER"

func TestMain(m *testing.M) {
	if path := os.Getenv(writerEnv); path != "" {
		writeForever(path)
	}
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/triggerd/triggerd/pkg/boardmem.writeClosed"))
}

const writers = 8

// writeForever rewrites pairs of cards, each pair with its comments in one call. It prints
// "PAIR REVISION" for each call that returned, and for what it reads.
func writeForever(path string) {
	s, err := resume(path)
	if err != nil {
		panic(err)
	}
	if len(os.Args) > 1 { // "broken"
		_ = s.db.Close()
		if s.db, err = bbolt.Open(path, 0, &bbolt.Options{ReadOnly: true}); err != nil {
			panic(err)
		}
	}
	say := func(pair, rev int64) { fmt.Fprintln(os.Stdout, pair, rev) }
	for pair := range int64(writers) {
		go func() {
			for {
				time.Sleep(rand.N(2 * time.Millisecond))
				rev := pairOf(s, pair) + 1
				for _, err := range s.CardsWrite(context.Background(), pairWrite(pair, "a", rev), pairWrite(pair, "b", rev)) {
					if err != nil {
						panic(err)
					}
				}
				say(pair, rev)
			}
		}()
	}
	for {
		time.Sleep(rand.N(time.Millisecond))
		pair := rand.Int64N(writers)
		say(pair, pairOf(s, pair))
	}
}

func pairWrite(pair int64, half string, rev int64) tracker.CardWrite {
	incarnation := func(rev int64) string {
		if rev == 0 {
			return ""
		}
		return strconv.FormatInt(rev, 10)
	}
	return tracker.CardWrite{
		Next:    &tracker.Card{TenantID: "acme", ID: half + strconv.FormatInt(pair, 10), Incarnation: incarnation(rev), Rev: rev, Body: string(make([]byte, rand.IntN(10_000)))},
		PrevRev: rev - 1, PrevIncarnation: incarnation(rev - 1),
		Comment: &tracker.Comment{Body: strconv.FormatInt(rev, 10)},
	}
}

// pairOf returns the revision of a pair.
func pairOf(s *store, pair int64) int64 {
	card, err := tracker.CardGet(context.Background(), s, "acme", "a"+strconv.FormatInt(pair, 10))
	if err != nil {
		return 0
	}
	return card.Rev
}

// What a call has written or shown is in the file after a SIGKILL, and no call is there by
// half.
func TestKill(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	kills, r := random.Longer(25), rand.New(rand.NewPCG(random.Seed(t), 0))
	path := filepath.Join(t.TempDir(), "triggerd.db")
	for range kills {
		cmd := exec.CommandContext(t.Context(), os.Args[0])
		cmd.Env = append(os.Environ(), writerEnv+"="+path)
		var complaint bytes.Buffer
		cmd.Stderr = &complaint
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		var kill sync.Once
		said := make(map[int64]int64)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			var pair, rev int64
			_, err := fmt.Sscan(lines.Text(), &pair, &rev)
			require.NoError(t, err)
			said[pair] = max(said[pair], rev)
			kill.Do(func() {
				time.AfterFunc(time.Duration(r.Int64N(int64(100*time.Millisecond))), func() { _ = cmd.Process.Kill() })
			})
		}
		require.Error(t, cmd.Wait())
		require.Empty(t, complaint.String())

		s, err := open(path)
		require.NoError(t, err)
		for pair := range int64(writers) {
			rev := pairOf(s, pair)
			require.GreaterOrEqual(t, rev, said[pair], "pair %d", pair)
			if rev == 0 {
				continue
			}
			for _, half := range []string{"a", "b"} {
				id := half + strconv.FormatInt(pair, 10)
				card, err := tracker.CardGet(t.Context(), s, "acme", id)
				require.NoError(t, err)
				require.Equal(t, rev, card.Rev, "%s", id)
				comments, err := s.CardComments(t.Context(), "acme", id)
				require.NoError(t, err)
				require.Equal(t, []tracker.Comment{{Body: strconv.FormatInt(rev, 10)}}, comments, "%s", id)
			}
		}
		require.NoError(t, s.Close())
	}
}

// If the file can't be written, nothing is acknowledged or shown, and the process ends.
func TestFailedWriteEndsTheProcess(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "triggerd.db")
	cmd := exec.CommandContext(t.Context(), os.Args[0], "broken")
	cmd.Env = append(os.Environ(), writerEnv+"="+path)
	var out, complaint bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaint
	require.Error(t, cmd.Run())
	require.Equal(t, 1, cmd.ProcessState.ExitCode())
	require.Regexp(t, `^triggerd: save to .*: database is in read-only mode\. Exiting`, complaint.String())
	for line := range strings.Lines(out.String()) {
		require.Regexp(t, ` 0\n$`, line, "a revision that is not in the file")
	}
}

// A server may still have calls under way when it closes its store. They are not
// acknowledged, and are no failure.
func TestNoWriteReturnsAfterClose(t *testing.T) {
	t.Parallel()
	s, err := resume(filepath.Join(t.TempDir(), "triggerd.db"))
	require.NoError(t, err)
	require.NoError(t, s.Close())
	returned := make(chan struct{})
	go writeClosed(s, returned)
	require.Eventually(t, func() bool {
		stacks := make([]byte, 1<<20)
		return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte("[select (no cases)]"))
	}, wait.Deadline, time.Millisecond)
	select {
	case <-returned:
		require.Fail(t, "the call returned")
	default:
	}
}

func writeClosed(s *store, returned chan struct{}) {
	s.CardsWrite(context.Background(), pairWrite(0, "a", 1))
	close(returned)
}
