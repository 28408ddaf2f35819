package rules

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// card is a card of a world. If it has an issue, people change that, except that they move the card on the board.
// Each change returns once the triggers have acted.
type card struct {
	*world
	id    string
	issue *githubtest.Issue
}

// open lets eve create a card, or report an issue.
func (w *world) open(title string, labels ...string) *card {
	return w.report(githubtest.IssueSpec{Title: title, Labels: labels})
}

func (w *world) report(spec githubtest.IssueSpec) *card {
	if w.repo == nil {
		fields := object{"board": "work", "column": "todo", "title": spec.Title, "body": spec.Body, "labels": append([]string{}, spec.Labels...)}
		return &card{world: w, id: w.call(eve, http.MethodPost, "cards", fields)}
	}
	return w.cardOf(w.repo.Open(eve, spec))
}

// cardOf waits for the card of a new issue or pull request.
func (w *world) cardOf(issue *githubtest.Issue) *card {
	c := w.find("work", issue.Title())
	c.issue = issue
	c.await(0, func(*trigger.Event) bool { return true })
	return c
}

// find waits for a card, which must be the only one with its title on the board.
func (w *world) find(board, title string) *card {
	w.t.Helper()
	var found []tracker.Card
	wait.Until(w.t, "the card "+title, func() bool {
		page, err := w.store.CardList(w.t.Context(), tracker.CardListParams{TenantID: w.tenant, Limit: 100})
		require.NoError(w.t, err)
		found = slices.DeleteFunc(page.Cards, func(c tracker.Card) bool { return c.Title != title || tracker.NameOf(c.BoardID) != board })
		return len(found) > 0
	})
	require.Len(w.t, found, 1)
	return &card{world: w, id: found[0].ID}
}

func (c *card) stored() *tracker.Card {
	stored, err := tracker.CardGet(c.t.Context(), c.store, c.tenant, c.id)
	require.NoError(c.t, err)
	return stored
}

// await waits for an event of the card after a seq, and for its consequences.
func (c *card) await(after int64, wanted func(*trigger.Event) bool) (found trigger.Event) {
	c.t.Helper()
	wait.Until(c.t, "an event of the card", func() bool {
		events, err := c.store.EventList(c.t.Context(), c.tenant, after, after+200)
		require.NoError(c.t, err)
		i := slices.IndexFunc(events, func(e trigger.Event) bool { return e.CardID == c.id && wanted(&e) })
		if i >= 0 {
			found = events[i]
		}
		return i >= 0
	})
	c.settle()
	return found
}

// onGitHub makes a change there, and waits until it has arrived as an event of a kind.
func (c *card) onGitHub(kind tracker.Kind, change func()) {
	c.t.Helper()
	seq := c.head().Seq
	change()
	c.await(seq, func(e *trigger.Event) bool { return e.Kind == kind && e.Action == nil })
}

// awaitAction waits until a trigger has changed the card, and returns when that was.
func (c *card) awaitAction() time.Time {
	c.t.Helper()
	return c.await(0, func(e *trigger.Event) bool { return e.Action != nil }).At
}

func (c *card) post(by, path string, body object) *card {
	c.t.Helper()
	c.call(by, http.MethodPost, "cards/"+c.id+"/"+path, body)
	return c
}

func (c *card) move(by, column string) *card { return c.post(by, "move", object{"column": column}) }

func (c *card) close(by string) *card {
	if c.issue == nil {
		return c.move(by, "done")
	}
	c.onGitHub(tracker.KindMoved, func() { c.issue.Close(by) })
	return c
}

func (c *card) reopen(by string) *card {
	if c.issue == nil {
		return c.move(by, "todo")
	}
	c.onGitHub(tracker.KindMoved, func() { c.issue.Reopen(by) })
	return c
}

func (c *card) label(by, name string) *card {
	if c.issue == nil {
		return c.post(by, "labels", object{"add": []string{name}})
	}
	c.onGitHub(tracker.KindLabeled, func() { c.issue.Label(by, name) })
	return c
}

func (c *card) assign(login string) *card {
	if c.issue == nil {
		return c.post(mona, "assignees", object{"add": []string{login}})
	}
	c.onGitHub(tracker.KindAssigned, func() { c.issue.Assign(mona, login) })
	return c
}

func (c *card) comment(by, text string) *card {
	if c.issue == nil {
		return c.post(by, "comments", object{"body": text})
	}
	c.onGitHub(tracker.KindCommented, func() { c.issue.Comment(by, text) })
	return c
}

func (c *card) edit(by, body string) *card {
	if c.issue == nil {
		c.call(by, http.MethodPatch, "cards/"+c.id, object{"body": body})
		return c
	}
	c.onGitHub(tracker.KindEdited, func() { c.issue.Edit(by, c.issue.Title(), body) })
	return c
}

// dueIn sets the due date, in days from today.
func (c *card) dueIn(days int) *card {
	c.call(mona, http.MethodPatch, "cards/"+c.id, object{"due": date(time.Now(), days)})
	return c
}

func date(from time.Time, days int) string {
	return from.UTC().AddDate(0, 0, days).Format(time.DateOnly)
}

// fix opens a pull request that closes the card's issue, and waits for an event of a kind.
func (c *card) fix(by string, kind tracker.Kind) (pull *githubtest.Issue) {
	c.onGitHub(kind, func() {
		pull = c.repo.OpenPull(by, githubtest.IssueSpec{Title: "A fix", Body: "Fixes " + c.issue.URL()})
	})
	return pull
}

// propose opens a pull request that adds one line to each file, and returns its own card.
func (w *world) propose(by, title string, paths ...string) *card {
	return w.cardOf(w.repo.OpenPull(by, githubtest.IssueSpec{Title: title, Files: paths}))
}

// draft lets eve open a draft of a pull request.
func (w *world) draft(title string) *card {
	return w.cardOf(w.repo.OpenPull(eve, githubtest.IssueSpec{Title: title, Draft: true}))
}

// awaitPush waits for the first pull_request.pushed, which a trigger must name.
func (c *card) awaitPush() *card {
	c.await(0, func(e *trigger.Event) bool { return e.Kind == tracker.KindPushed })
	return c
}

// push lets eve replace the files of a pull request. A trigger must name pull_request.pushed.
func (c *card) push(paths ...string) *card {
	c.onGitHub(tracker.KindPushed, func() { c.issue.ForcePush(eve, paths...) })
	return c
}

func manyPaths(count int) (paths []string) {
	for n := range count {
		paths = append(paths, fmt.Sprintf("docs/%d.md", n))
	}
	return paths
}

// is checks the card's column, labels and assignees, such as "doing +bug @ann". Its issue must agree.
func (c *card) is(want string) *card {
	c.t.Helper()
	stored := c.stored()
	require.Equal(c.t, want, describe(stored.ColumnID, stored.Labels, stored.Assignees))
	if c.issue != nil {
		require.Equal(c.t, want, describe(stored.ColumnID, c.issue.Labels(), c.issue.Assignees()), "on GitHub")
		require.Equal(c.t, stored.ColumnID == "done" || stored.ColumnID == "dropped", c.issue.Closed(), "closed on GitHub")
	}
	return c
}

// becomes is `is` for a rule that acts later.
func (c *card) becomes(want string) *card {
	c.t.Helper()
	c.awaitAction()
	return c.is(want)
}

// reaches is `becomes` for a card that several actions change.
func (c *card) reaches(want string) *card {
	c.t.Helper()
	wait.Until(c.t, "the card to be "+want, func() bool {
		stored := c.stored()
		return describe(stored.ColumnID, stored.Labels, stored.Assignees) == want
	})
	c.settle()
	return c.is(want)
}

// lockedAs waits until the conversation is locked on GitHub, and checks the reason.
func (c *card) lockedAs(reason string) *card {
	c.t.Helper()
	wait.Until(c.t, "the lock", c.issue.Locked)
	require.Equal(c.t, reason, c.issue.LockReason())
	return c
}

func (c *card) isUnlocked() {
	c.t.Helper()
	c.settle()
	require.False(c.t, c.issue.Locked())
}

func describe(column string, labels, assignees []string) string {
	words := []string{column}
	for _, label := range slices.Sorted(slices.Values(labels)) {
		words = append(words, "+"+label)
	}
	for _, login := range slices.Sorted(slices.Values(assignees)) {
		words = append(words, "@"+login)
	}
	return strings.Join(words, " ")
}

// fired checks that the explanation of the card has a trigger's row, and how often a dry run says that it fires.
func (c *card) fired(name string, times int) *card {
	c.t.Helper()
	var explained api.Page[ops.Explanation]
	c.send(c.admin, http.MethodGet, c.path("cards/"+c.id+"/explain?subscription="+name), nil, &explained)
	require.NotNil(c.t, explained.Items[0].Row, explained.Items[0].Sentence)
	require.Empty(c.t, explained.Items[0].Notes)
	var dry ops.DryRun
	c.send(c.admin, http.MethodPost, c.path("subscriptions/"+name+"/dry-run"), object{}, &dry)
	require.Equal(c.t, times, dry.Fired)
	return c
}

// wasTold checks the comments that triggers have added to the card, and to its issue.
func (c *card) wasTold(want ...string) *card {
	c.t.Helper()
	comments, err := c.store.CardComments(c.t.Context(), c.tenant, c.id)
	require.NoError(c.t, err)
	var texts []string
	for _, comment := range comments {
		if comment.Actor.Kind == tracker.ActorSystem {
			texts = append(texts, comment.Body)
		}
	}
	require.Equal(c.t, want, texts)
	if c.issue != nil {
		posted := slices.DeleteFunc(c.issue.Comments(), func(o githubtest.Comment) bool { return o.By != githubtest.Me })
		require.Len(c.t, posted, len(want), "on GitHub")
		for i, text := range want {
			require.Contains(c.t, posted[i].Text, text, "on GitHub")
		}
	}
	return c
}
