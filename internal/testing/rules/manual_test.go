package rules

import (
	"testing"
	"time"

	"github.com/triggerd/triggerd/internal/testing/manual"
)

func TestTheManualsActionAssignsWhoeverMovesTheCard(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	w.save(manual.Example(t, "docs/actions.md", "name: take-on"))
	w.open("Crash").move(ann, "doing").is("doing @ann").wasTold("Work has started.")
}

func TestTheManualsTimerLabelsOnlyACardThatStays(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	w.save(manual.Example(t, "docs/time.md", "name: slow"))
	left := w.open("Left").move(mona, "doing").move(mona, "review")
	stayed := w.open("Stayed").move(mona, "doing").is("doing")
	w.shorten(time.Second)
	stayed.becomes("doing +late")
	left.is("review")
}

func TestTheManualsSweepSkipsPinnedCards(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	w.save(manual.Example(t, "docs/time.md", "name: sweep"))
	pinned := w.open("Pinned", "pinned")
	other := w.open("Other")
	w.run("sweep")
	other.becomes("done").wasTold("Closing.")
	pinned.is("todo +pinned")
}

func TestTheManualsScheduleCreatesACard(t *testing.T) {
	t.Parallel()
	w := newLocalWorld(t)
	w.save(manual.Example(t, "docs/time.md", "name: chores"))
	w.run("chores")
	w.find("work", "Update dependencies").is("todo")
}
