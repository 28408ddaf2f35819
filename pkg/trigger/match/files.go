package match

import (
	"cmp"
	"fmt"
	"slices"

	"cel.dev/cel-go/common/types"

	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The paths that a pull request changes are on its card, and on the logged event of a push. Rows and the events of
// sweeps don't carry them, so they are tested against the card's current paths.

// filesCostMax is whenCostMax for an expression that reads the paths. It pays for 50 patterns over tracker.PullFilesMax paths.
const filesCostMax = 2_000_000

// ErrTooManyFiles fails a `when` for one card. It is no fault of the subscription.
var ErrTooManyFiles = fmt.Errorf("when: the pull request changes more than %d files, or its paths exceed %d KiB, so %s is not known",
	tracker.PullFilesMax, tracker.PullFilesMaxBytes>>10, exprtext.PullFiles)

// filesKinds are the kinds of events for which the paths are known.
var filesKinds = []tracker.Kind{tracker.KindPushed, trigger.KindScheduleDue}

var noFiles = &tracker.PullFiles{}

func (m *Matcher) needsFiles() bool { return m.when != nil && m.when.files }

// WithFiles returns a matcher that uses a card's paths instead of an event's. m and card may be nil.
func (m *Matcher) WithFiles(card *tracker.Card) *Matcher {
	if m == nil || card == nil || !m.needsFiles() {
		return m
	}
	with := *m
	with.files = cmp.Or(card.Files, noFiles)
	return &with
}

// LacksFiles reports whether the matcher needs WithFiles to decide about the event.
func (m *Matcher) LacksFiles(e *trigger.Event) bool {
	return m.needsFiles() && m.files == nil && e.Files == nil
}

func (m *Matcher) filesOf(e *trigger.Event) *tracker.PullFiles {
	return cmp.Or(m.files, e.Files, noFiles)
}

// conditionFiles returns card.pull_request.files.
func conditionFiles(target any) (any, error) {
	card, ok := target.(*cardFacts)
	switch {
	case !ok:
		return nil, errOtherType
	case card.files.TooMany:
		return nil, ErrTooManyFiles
	}
	return types.NewStringList(types.DefaultTypeAdapter, card.files.Paths), nil
}

func hasConditionFiles(target any) bool {
	card, ok := target.(*cardFacts)
	return ok && hasFiles(card.files)
}

func hasFiles(files *tracker.PullFiles) bool { return files.TooMany || len(files.Paths) > 0 }

// checkFiles rejects the paths in `when` unless they are known for all of the subscription's events.
func (f *faults) checkFiles(s *trigger.Subscription, when *expression) {
	if when == nil || !when.files {
		return
	}
	lacksFiles := func(k tracker.Kind) bool { return !slices.Contains(filesKinds, k) }
	switch {
	case !FiresOnEvent(s), slices.ContainsFunc(KindsOf(s), lacksFiles):
		f.add("when", "%s can be used only with on.kinds %s, or with a schedule over cards: "+
			"let such a trigger add a label, and require that label here", exprtext.PullFiles, tracker.KindPushed)
	case s.On.Cards == trigger.CardsIssues:
		f.add("when", "%s can't be combined with on.cards: %s", exprtext.PullFiles, trigger.CardsIssues)
	case !s.ReadsFiles(): // the connection would not read them
		f.add("when", "write %s without parentheses between its parts", exprtext.PullFiles)
	}
}
