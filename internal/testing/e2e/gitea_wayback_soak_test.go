//go:build soak

package e2e_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The parts of a policy. No timer is due until a scene shortens its hour.
const (
	hkPolicy = "policy: hk\ntriggers:\n"
	hkWarn   = "  - {name: warn, on: {board: team}, if: {labels_none: [stale]}, idle: 1h, outsiders: allow, do: {add_labels: [stale], comment: Inactive.}}\n"
	hkClear  = "  - {name: clear, on: {board: team, kinds: [card.activity]}, if: {labels_all: [stale]}, outsiders: allow, do: {remove_labels: [stale]}}\n"
	hkClose  = "  - {name: close, on: {board: team}, if: {labels_all: [stale]}, idle: 1h, outsiders: allow, do: {move: done}}\n"
	hkLock   = "  - {name: lock, on: {board: team}, when: card.finished && !card.locked, idle: 1h, outsiders: allow, do: {lock: true}}\n"
	hkRemind = "  - {name: remind, on: {board: team}, if: {labels_all: [bug]}, for: 5s, outsiders: allow, do: {comment: Reminder.}}\n"
	hkAsk    = "  - {name: question, on: {board: team, command: needinfo}, do: {add_labels: [needs info]}}\n"
)

func hkDue(rules string) string { return strings.ReplaceAll(rules, ": 1h", ": 5s") }

func hkNeedsInfo() string {
	return "policy: hk\n" + strings.NewReplacer("14d", "1h", "dropped", "done").Replace(gallery.Named("needs-info").File)
}

// TestSoakGiteaWaysBack pauses, resumes, reverts, undoes and reorganizes a policy on a real Gitea, and restores Gitea.
func TestSoakGiteaWaysBack(t *testing.T) { //nolint:tparallel // the restore must follow all other scenes
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	var playing sync.WaitGroup // the scenes mostly wait, so the limit of parallel tests would only slow them down
	places := make(chan struct{}, 5)
	for name, play := range map[string]func(*housekeeper){
		"answers during a stop":  (*housekeeper).answerDuringStop,
		"answers during a pause": (*housekeeper).answerDuringPause,
		"discarded timers":       (*housekeeper).discardTimers,
		"a reverted typo":        (*housekeeper).revertTypo,
		"an undone close":        (*housekeeper).undoClose,
		"other answers":          (*housekeeper).answerOtherwise,
		"reorganized files":      (*housekeeper).reorganize,
		"a plan during a pause":  (*housekeeper).planDuringPause,
	} {
		playing.Go(func() {
			places <- struct{}{}
			defer func() { <-places }()
			t.Run(name, func(t *testing.T) { play(newHousekeeper(t, gitea)) })
		})
	}
	playing.Wait()
	t.Run("a restored Gitea", func(t *testing.T) { newHousekeeper(t, gitea).restoreGitea() })
}

// askAndAnswer asks on all issues. The author answers on all but the first.
func (h *housekeeper) askAndAnswer(issues []*giteatest.Issue) {
	h.comment(giteatest.Owner, "/needinfo Which version?", issues...)
	h.comment(giteatest.Outsider, "Version 2.", issues[1:]...)
}

func (h *housekeeper) expectOnlyFirstClosed(issues []*giteatest.Issue) {
	h.awaitRows("question", trigger.StateDone, len(issues))
	h.awaitState("closed needs info", issues[0])
	h.awaitRest()
	h.awaitState("open", issues[1:]...)
}

// In this scene the clearing trigger requires the label, so only the check before closing finds the answers.
func (h *housekeeper) answerDuringStop() {
	h.apply(hkPolicy + hkAsk + strings.ReplaceAll(hkClear+hkDue(hkClose), "stale", "needs info"))
	issues := h.open(8)
	h.replica.Stop(h.t)
	h.askAndAnswer(issues)
	h.start()
	h.expectOnlyFirstClosed(issues)
}

func (h *housekeeper) answerDuringPause() {
	h.apply(hkDue(hkNeedsInfo()) + hkAsk)
	issues := h.open(7)
	h.run("triggers", "pause", "--policy", "hk")
	h.askAndAnswer(issues)
	h.awaitRows("needs-info", trigger.StateHeld, 6)
	h.run("triggers", "resume", "--policy", "hk")
	h.expectOnlyFirstClosed(issues)
}

func (h *housekeeper) discardTimers() {
	rules := hkPolicy + hkWarn + hkClear + hkClose + hkLock
	quiet, warned := h.open(3), h.open(1, "stale")
	h.apply(rules)
	h.run("triggers", "pause", "--policy", "hk")
	h.apply(hkDue(rules))
	h.awaitRows("warn", trigger.StateHeld, 3)
	h.awaitRows("close", trigger.StateHeld, 1)

	said := h.run("triggers", "resume", "--policy", "hk", "--discard")
	assert.Contains(h.t, said, "triggers enable close")
	h.awaitState("closed locked stale", quiet...)
	assert.Equal(h.t, "open stale", h.stateOf(warned[0]), "a discarded closing stays discarded")

	h.run("triggers", "disable", "close")
	h.run("triggers", "enable", "close")
	h.awaitState("closed locked stale", warned...)
}

func (h *housekeeper) revertTypo() {
	right := hkPolicy + hkWarn + hkClear + hkClose
	issues := h.open(2)
	h.apply(hkPolicy + hkDue(hkWarn) + hkClear + hkClose)
	h.awaitState("open stale", issues...)

	assert.Contains(h.t, h.apply(right), "triggers undo warn")
	assert.Contains(h.t, h.apply(hkPolicy+hkWarn+hkClose, "--dry-run"), "loses its last clearing rule")
	h.run("triggers", "undo", "warn", "--since", "24h", "--yes")
	h.awaitState("open", issues...)
	h.awaitRows("close", trigger.StateWaiting, 0)
}

func (h *housekeeper) undoClose() {
	undo := func(issue *giteatest.Issue) string {
		return h.run("triggers", "undo", "close", "--card", issue.Name(), "--reactions", "--comment", "Closed by mistake.", "--yes")
	}
	h.apply(hkDue(hkPolicy + hkClear + hkClose + hkLock))
	issues := h.open(2, "stale")
	h.awaitState("closed locked stale", issues...)

	undo(issues[0])
	h.apply(hkDue(hkPolicy + hkClose + hkLock))
	assert.Contains(h.t, undo(issues[1]), "closes 1 reopened issue again 5s after the undo")
	h.awaitState("open stale", issues[1])
	h.run("triggers", "resume", "close")

	h.awaitState("closed locked stale", issues[1])
	h.awaitRest()
	assert.Equal(h.t, "open", h.stateOf(issues[0]))
	for _, issue := range issues {
		assert.Equal(h.t, 1, strings.Count(strings.Join(issue.Comments(h.t), ""), "Closed by mistake."))
	}
}

func (h *housekeeper) answerOtherwise() {
	h.apply(hkNeedsInfo())
	issues := h.open(5, "needs info")
	edited, assigned, late, reopened, silent := issues[0], issues[1], issues[2], issues[3], issues[4]
	edited.Edit(h.t, giteatest.Outsider, giteatest.Object{"body": "Version 2."})
	assigned.Comment(h.t, giteatest.Writer, "We use version 2.")
	assigned.Edit(h.t, giteatest.Owner, giteatest.Object{"assignees": []string{giteatest.Writer}})
	h.apply(hkDue(hkNeedsInfo()))
	h.awaitState("closed needs info", late, reopened, silent)
	h.endEdit()

	late.Comment(h.t, giteatest.Outsider, "Version 2.")
	reopened.Comment(h.t, giteatest.Owner, "I can reproduce it.")
	reopened.Edit(h.t, giteatest.Owner, giteatest.Object{"state": "open"})

	h.awaitState("open", edited, late, reopened)
	h.awaitRest()
	assert.Equal(h.t, "open needs info", h.stateOf(assigned))
	assert.Equal(h.t, "closed needs info", h.stateOf(silent))
}

func (h *housekeeper) reorganize() {
	const tidy = "policy: tidy\ntriggers:\n"
	h.apply(hkPolicy + hkWarn + hkRemind)
	reminded := h.open(1, "bug")[0]
	h.await("the reminder", func() bool { return len(reminded.Comments(h.t)) == 1 })
	timer := h.awaitRows("warn", trigger.StateWaiting, 1)[0]

	h.run("plan", h.file(tidy+hkWarn+hkRemind), "--adopt")
	h.apply(tidy+hkWarn+hkRemind, "--adopt")
	h.apply(tidy + hkWarn)
	h.apply(tidy + hkWarn + hkRemind)
	later := h.open(1, "bug", "stale")[0]
	h.await("a later reminder", func() bool { return len(later.Comments(h.t)) == 1 })

	h.awaitRows("remind", trigger.StateWaiting, 0)
	assert.Len(h.t, reminded.Comments(h.t), 1)
	assert.Equal(h.t, timer.ID, h.awaitRows("warn", trigger.StateWaiting, 1)[0].ID, "the adoption restarts no timer")
	h.run("plan", h.file(tidy+strings.ReplaceAll(hkWarn+hkRemind, "name: ", "name: new-")), "--prune")
}

func (h *housekeeper) planDuringPause() {
	rules := hkPolicy + hkClear + hkClose
	h.apply(rules)
	issues := h.open(4, "stale")
	h.run("triggers", "pause", "--policy", "hk")
	h.comment(giteatest.Outsider, "It still crashes.", issues[:2]...)
	h.awaitRows("clear", trigger.StateHeld, 2)
	h.apply(hkDue(rules))
	h.awaitRows("close", trigger.StateHeld, 4)

	assert.Contains(h.t, h.run("plan"), "2 issues close")

	h.run("triggers", "resume", "--policy", "hk")
	h.awaitState("closed stale", issues[2:]...)
	h.awaitRest()
	h.awaitState("open", issues[:2]...)
}

func (h *housekeeper) restoreGitea() {
	h.repo.Label(h.t, "stale")
	issue := h.open(1)[0]
	backedUp := time.Now()
	restore := h.repo.Backup(h.t)
	h.apply(hkPolicy + hkDue(hkWarn) + hkClear + hkClose + hkLock)
	h.awaitState("open stale", issue)
	h.await("the end of the writes", func() bool { return len(h.rows(func(row *trigger.Effect) bool { return row.State.Live() })) == 0 })
	cardID := h.awaitRows("close", trigger.StateWaiting, 1)[0].CardID
	h.await("a snapshot that is newer than the backup", func() bool { // otherwise the card follows the restore, and is warned again
		card, err := tracker.CardGet(h.t.Context(), h.store, "home", cardID)
		return err == nil && card.Upstream.Seen.After(backedUp)
	})

	restore()
	h.apply(hkDue(hkPolicy + hkWarn + hkClear + hkClose + hkLock))

	h.await("the closing to wait", func() bool {
		return len(h.rows(func(row *trigger.Effect) bool { return row.Reason == trigger.ReasonUnwarned })) == 1
	})
	assert.Equal(h.t, "open", h.stateOf(issue))
}
