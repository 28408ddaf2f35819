//go:build unix

package publish_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// crashingGit kills its runner before or after one of the commands that change something. The file "countdown"
// says which. A command that writes the worktree's files leaves one half written.
const crashingGit = `#!/bin/sh
case $1 in
fetch | push | merge | commit | read-tree | update-ref | update-index) ;;
*) exec "$REAL_GIT" "$@" ;;
esac
[ -n "$TRIGGERD_CHECKOUT" ] && [ -e "$SITE/countdown" ] || exec "$REAL_GIT" "$@"
read -r left when < "$SITE/countdown"
echo $((left - 1)) "$when" > "$SITE/countdown"
[ "$left" = 0 ] || exec "$REAL_GIT" "$@"
mv "$SITE/countdown" "$SITE/crashed"
[ "$when" = before ] || "$REAL_GIT" "$@"
case $1 in merge | read-tree) : > work-0; echo x > junk ;; esac
kill -KILL $PPID
exit 1
`

// rejectingHook rejects a push if one of its commits has the file "bad".
const rejectingHook = `#!/bin/sh
while read -r old new ref; do
	if git rev-list --objects "$new" --not --all | grep ' bad$'; then exit 1; fi
done
`

func (s *site) rejectBadFiles() {
	s.Helper()
	forgetest.Shell(s, s.repo.Dir, `mkdir hooks; printf %s "$1" > hooks/pre-receive; chmod +x hooks/*`, rejectingHook)
}

// history plays random events on one card. Each round and each push adds a file of its own, so the files on the
// forge say whose work that has.
type history struct {
	*site
	rand    *rand.Rand
	pull    forgetest.Pull
	restart func()
	clone   string
	n       int
	current *runner
	// clean is set with --clean-check. verified counts the lines of the file "passed" that verifyPassed has read.
	clean    bool
	verified int
	// finished files have to be published by the next success, stopped ones only if a person asks, and banned ones never.
	finished, stopped, banned []string
	// kept commits have to stay on the branch.
	kept []string
}

// TestW21_RandomHistories plays random sequences of the rounds that other tests play one by one.
func TestW21_RandomHistories(t *testing.T) {
	tier.Soak(t)
	t.Parallel()
	first := random.Seed(t)
	for i := range random.Longer(uint64(4)) {
		t.Run(strconv.FormatUint(first+i, 10), func(t *testing.T) {
			t.Parallel()
			h := newHistory(t, first+i)
			events := []func(){h.plainRound, h.disturbedRound, h.disturbedRound, h.stoppedRound, h.crashedRound, h.crashedRound, h.rejectedRound, h.othersAct, h.mergingRound}
			if h.clean {
				events = append(events, h.redRound, h.redRound, h.ignoredRound, h.ignoredRound)
			}
			h.verify()
			for range 4 {
				events[h.rand.IntN(len(events))]()
				h.verify()
			}
			h.plainRound()
			h.verify()
		})
	}
}

func newHistory(t *testing.T, seed uint64) *history {
	t.Helper()
	h := &history{site: newSite(t, forgetest.Gitea), rand: rand.New(rand.NewPCG(seed, 0)), banned: []string{"bad", "junk", "needs"}}
	git, err := exec.LookPath("git")
	require.NoError(t, err)
	h.write("crashing-git", crashingGit)
	h.write("check", "")
	h.rejectBadFiles()
	h.clone = h.repo.Clone(t)
	const check = `echo x > junk; sh "$SITE/check" && ` + suite + ` && git rev-parse HEAD >> "$SITE/passed"`
	args := []string{"PATH=" + h.dir + ":" + os.Getenv("PATH"), "REAL_GIT=" + git, "--pull-request", "--check", check}
	forgetest.Shell(t, h.clone, `git remote set-url origin "$1"`, h.repo.Dir) // it takes fewer processes than HTTP
	args = append(args, "--forge-url", h.forge.URL, "--repository", h.repo.Name)
	if h.flip() {
		args = append(args, "--signoff")
	}
	if h.clean = seed%3 != 0; h.clean {
		args = append(args, "--clean-check")
	}
	h.restart = func() { h.current = h.runner(h.clone, args...) }
	h.restart()
	h.firstRound()
	return h
}

func (h *history) flip() bool { return h.rand.IntN(2) == 0 }

func (h *history) newFile(kind string) string {
	h.n++
	return fmt.Sprint(kind, "-", h.n)
}

func (h *history) filesAt(commit string) []string {
	return strings.Fields(h.repo.Git(h, "ls-tree", "--name-only", commit))
}

// begin launches a round, by a person's command or by a move of the base. Its script ends with a line.
func (h *history) begin(what, line string) (file string, asked bool) {
	asked = h.flip()
	h.conflict.Store(nil)
	if !asked {
		h.baseMoves()
		h.automatic(h.pull)
	}
	file = h.newFile("work")
	habit := []string{"", "", commit, commit + " --amend || true"}[h.rand.IntN(4)] // git amends nothing during a merge
	h.Logf("%s: %s, asked: %t, with %q", what, file, asked, habit)
	h.start("ship", fmt.Sprintf("rm -f bad needs; echo %[1]s > %[1]s\n%[2]s\n%[3]s\necho > \"$SITE/%[1]s\"", file, habit, line))
	return file, asked
}

// inherit records what becomes of stopped work, now that a round's script has run.
func (h *history) inherit(asked bool) (continued []string) {
	stopped := h.stopped
	h.stopped = nil
	if asked {
		return stopped
	}
	aside := strings.Fields(forgetest.Shell(h, h.clone, "git rev-list --objects --glob=refs/triggerd/aside"))
	require.Subset(h, aside, stopped, "stopped work is kept on a ref")
	h.banned = append(h.banned, stopped...)
	return nil
}

// finish records that a round's script has run to its end, and checks a success.
func (h *history) finish(file string, asked bool, run trigger.Run) {
	h.finished = slices.Concat(h.finished, h.inherit(asked), []string{file})
	h.finished = slices.DeleteFunc(h.finished, func(file string) bool { return slices.Contains(h.banned, file) })
	if run.State == succeeded {
		require.Subset(h, h.filesAt(h.pull.Head), h.finished, "no finished work is lost")
	}
}

func (h *history) plainRound() {
	file, asked := h.begin("round", "")
	h.finish(file, asked, h.require(succeeded, h.ended(0)))
}

// disturbedRound lets a person push while the script or the check runs.
func (h *history) disturbedRound() {
	line := pause
	if h.flip() {
		line = ""
		h.write("check", `: > "$SITE/check"; `+pause+"\n")
	}
	file, asked := h.begin("disturbed round", line)
	h.whilePaused(h.othersAct)
	h.finish(file, asked, h.require(succeeded, h.ended(0)))
}

func (h *history) stoppedRound() {
	file, asked := h.begin("stopped round", pause)
	h.whilePaused(func() { h.act("stop", "{}") })
	h.require(trigger.RunStopped, h.ended(0))
	h.stopped = append(h.inherit(asked), file)
}

func (h *history) rejectedRound() {
	file, asked := h.begin("rejected round", "echo bad > bad")
	run := h.require(failed, h.ended(0))
	require.Contains(h, run.Text, "origin rejected the push")
	h.finish(file, asked, run)
}

// crashedRound kills the runner. A person may push before the retry, and finished work may get none.
func (h *history) crashedRound() {
	at := fmt.Sprintln(h.rand.IntN(18), []string{"before", "after"}[h.rand.IntN(2)])
	h.write("countdown", at)
	require.NoError(h, os.Symlink("crashing-git", filepath.Join(h.dir, "git")))
	file, asked := h.begin("round with a crash at "+strings.TrimSpace(at), "")
	run := h.ended(0)
	require.NoError(h, os.Remove(filepath.Join(h.dir, "git")))
	if os.Remove(filepath.Join(h.dir, "crashed")) != nil {
		h.finish(file, asked, h.require(succeeded, run))
		return
	}
	h.restart()
	if h.flip() {
		h.othersAct()
	}
	if h.read(file) == "" || h.flip() {
		h.Log("retry")
		run = h.require(succeeded, h.retry())
	}
	h.finish(file, asked, run)
}

// personActs adds a commit to the branch, drops its last one, or removes a file from its history.
func (h *history) personActs() {
	branch := h.pull.Head
	before := h.filesAt(branch)
	file := h.newFile("person")
	add := "echo " + file + " > " + file
	own := slices.DeleteFunc(h.files(branch), func(file string) bool { return file == "work-0" })
	switch choice := h.rand.IntN(3); {
	case choice == 0 && slices.Contains(h.filesAt(branch+"^"), "work-0"):
		h.Log("a person drops the last commit")
		h.repo.Git(h, "update-ref", "refs/heads/"+branch, branch+"^")
	case choice == 1 && len(own) > 0:
		removed := own[h.rand.IntN(len(own))]
		h.Log("a person removes", removed, "and adds", file)
		h.repo.Push(h, branch, "git reset -q $(git merge-base HEAD origin/main); rm "+removed+"; "+add)
	default:
		h.Log("a person adds", file)
		h.repo.Push(h, branch, add)
	}
	remaining := h.filesAt(branch)
	h.banned = append(h.banned, slices.DeleteFunc(before, func(file string) bool { return isOfBase(file) || slices.Contains(remaining, file) })...)
	h.kept = strings.Fields(h.repo.Git(h, "rev-list", branch))
	h.finished = append(h.finished, h.filesAt(branch)...)
	h.finished = slices.DeleteFunc(h.finished, isOfBase)
}

// verify checks what has to hold at any time.
func (h *history) verify() {
	branch := h.pull.Head
	everything := strings.Fields(h.repo.Git(h, "rev-list", "--objects", branch))
	for _, file := range slices.Concat(h.banned, h.stopped) {
		require.NotContains(h, everything, file, "removed, rejected, half-written or stopped work is in no commit")
	}
	require.Subset(h, everything, h.kept, "no pushed commit is lost")
	h.kept = strings.Fields(h.repo.Git(h, "rev-list", branch))
	require.Empty(h, h.repo.Git(h, "diff", "--name-only", "--diff-filter=a", "main..."+branch), "nothing of the base is reverted")
	require.Equal(h, "work-0", h.show(branch, "work-0"))
	require.Len(h, h.repo.Pulls(), 1)
	require.NotRegexp(h, "base-", h.files(branch), "nothing of the base becomes the card's change")
	if h.clean {
		h.verifyPassed()
	}
}
