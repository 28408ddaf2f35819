package policies

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// The people: two members, and one who can only report, comment, close and reopen.
const (
	mona     = giteatest.Owner
	writer   = giteatest.Writer
	outsider = giteatest.Outsider
)

// scene is some stories that happen at the same time on one board.
type scene struct {
	policy  *policy
	tracker trackerKind
	feed    feed
	// echo is how late the webhooks of triggerd's own writes are.
	echo    time.Duration
	stories []story
	// epilogue, if set, follows the stories instead of the undo of the policy.
	epilogue func(*stage, []*player)
}

// feed is how triggerd learns of a tracker's changes.
type feed string

const (
	webhooks  feed = "webhooks"
	polls     feed = "polls"
	latePolls feed = "late polls"
)

// story is what people do to one issue. Its first step opens the issue.
type story []step

// step is one edit by one person.
type step struct {
	// after is the pause before the step.
	after time.Duration
	by    string
	// does lists the edit's pieces, with commas between them. A piece is a verb, or a fact after + or -.
	// A piece that would change nothing is skipped.
	does string
	// late and mishap apply to the step's webhooks.
	late   time.Duration
	mishap mishap
}

// The verbs of a step.
const (
	opens     = "open"
	comments  = "comment"
	asks      = "ask"
	retitles  = "retitle"
	editsRule = "edit the rules"
)

// mishap is what happens to the webhooks of one edit. Those of different edits overtake each other by being late.
type mishap string

const (
	split    mishap = "split"
	reversed mishap = "reversed"
	repeated mishap = "repeated"
)

// The pauses between steps. The quiet ones end around the warning, between it and the close, and after the close.
var (
	quickPauses = []time.Duration{100 * time.Millisecond, 1100 * time.Millisecond, 6 * time.Second, 2900 * time.Millisecond, 20 * time.Second, 45 * time.Second}
	quietPauses = []time.Duration{warnAfter + closeAfter/2, warnAfter, warnAfter + closeAfter, warnAfter + 2*closeAfter}
	lateness    = []time.Duration{0, 0, 2 * time.Second, latest}
)

func oneOf[T any](t *rapid.T, values ...T) T { return rapid.SampledFrom(values).Draw(t, "") }

// stories generates stories for a policy. An issue goes quiet at most quietMax times.
func stories(p *policy, quietMax int) *rapid.Generator[story] {
	return rapid.Custom(func(t *rapid.T) story {
		first := oneOf(t, step{by: outsider, does: opens}, step{by: writer, does: "open, +bug"}, step{by: writer, does: opens})
		s := story{first}
		// Each story repeats a few edits, so that they meet.
		edits := rapid.Permutation(slices.Concat(p.edits, commonEdits)).Draw(t, "edits")[:6]
		expected := facts{}.after(first)
		for range oneOf(t, 8, 12, 5, 3) {
			next := oneOf(t, edits...)
			if next.by == theAuthor {
				next.by = first.by
			}
			next.does = expected.resolve(next.does)
			expected = expected.after(next)
			s = append(s, next)
		}
		for i := range s {
			s[i].after = oneOf(t, quickPauses...)
			s[i].late = oneOf(t, lateness...)
			s[i].mishap = oneOf(t, "", split, reversed, repeated)
		}
		for range quietMax {
			if len(p.timers) > 0 && rapid.Bool().Draw(t, "quiet") {
				s[len(s)-rapid.IntRange(1, len(s)-1).Draw(t, "step")].after = oneOf(t, quietPauses...)
			}
		}
		return s
	})
}

// onOlderIssue postpones all steps but the opening until Linear keeps the issue's history. A comment at half time
// keeps the issue from becoming stale.
func (s story) onOlderIssue() story {
	older := slices.Insert(slices.Clone(s), 1, step{after: unlistedFor/2 + 20*time.Second, by: mona, does: comments})
	older[2].after = max(older[2].after, unlistedFor/2)
	return older
}

// theAuthor stands for the person who has opened the issue.
const theAuthor = "author"

// commonEdits happen under each policy. An edit may have alternatives, with " | " between them.
var commonEdits = []step{
	{by: theAuthor, does: "comment, +closed | comment, -closed"},
	{by: mona, does: "+closed | -closed"},
	{by: mona, does: "-@mona, +@writer | -@writer, +@mona | +@mona"},
	{by: theAuthor, does: comments},
	{by: mona, does: "+closed, comment | -closed, comment"},
	{by: mona, does: editsRule},
	{by: theAuthor, does: retitles},
}

// resolve returns the first alternative of an edit whose pieces all change something, or else the last.
func (f facts) resolve(edit string) (does string) {
	for does = range strings.SplitSeq(edit, " | ") {
		if !slices.ContainsFunc(piecesOf(does), f.unchangedBy) {
			break
		}
	}
	return does
}

func (f facts) after(s step) facts {
	for _, p := range piecesOf(s.does) {
		f = f.with(p)
	}
	return f
}

// piece is one request to a tracker. It has a verb, or adds and removes a fact.
type piece struct{ verb, add, remove string }

func piecesOf(does string) (pieces []piece) {
	for word := range strings.SplitSeq(does, ", ") {
		switch word[0] {
		case '+':
			pieces = append(pieces, piece{add: word[1:]})
		case '-':
			pieces = append(pieces, piece{remove: word[1:]})
		default:
			pieces = append(pieces, piece{verb: word})
		}
	}
	return pieces
}

func (s scene) name() string {
	if s.tracker == local {
		return s.policy.name + " on a local board"
	}
	return fmt.Sprintf("%s on %s with %s", s.policy.name, s.tracker, s.feed)
}

func (s scene) String() string {
	var text strings.Builder
	text.WriteString(s.name())
	if s.feed == webhooks && s.echo > 0 {
		fmt.Fprintf(&text, ", whose echoes are %s late", s.echo)
	}
	for _, steps := range s.stories {
		text.WriteString("\n")
		for _, step := range steps {
			fmt.Fprintf(&text, "  after %-6s %s: %s", step.after, step.by, step.does)
			if s.feed == webhooks && step.late > 0 {
				fmt.Fprintf(&text, " (%s late)", step.late)
			}
			if s.feed == webhooks && step.mishap != "" {
				fmt.Fprintf(&text, " (%s)", step.mishap)
			}
			text.WriteString("\n")
		}
	}
	return text.String()
}

// shrink removes stories, steps and mishaps while the scene still fails. The shrinker of rapid would give up,
// because a server's loops have random phases, so that a scene need not fail each time.
func shrink(s scene, fails func(scene) bool) scene {
	try := func(simplify func(*scene)) {
		simpler := s
		simpler.stories = nil
		for _, steps := range s.stories {
			simpler.stories = append(simpler.stories, slices.Clone(steps))
		}
		if simplify(&simpler); simpler.String() != s.String() && fails(simpler) {
			s = simpler
		}
	}
	for i := len(s.stories) - 1; i >= 0; i-- {
		try(func(s *scene) { s.stories = slices.Delete(s.stories, i, i+1) })
	}
	try(func(s *scene) { s.echo = 0 })
	for i := range s.stories {
		for k := len(s.stories[i]) - 1; k > 0; k-- {
			try(func(s *scene) { s.stories[i] = s.stories[i].without(k) })
		}
		for k := range s.stories[i] {
			try(func(s *scene) { s.stories[i][k].late = 0 })
			try(func(s *scene) { s.stories[i][k].mishap = "" })
		}
	}
	return s
}

// without removes a step. The others keep their times.
func (s story) without(k int) story {
	if k+1 < len(s) {
		s[k+1].after += s[k].after
	}
	return slices.Delete(s, k, k+1)
}
