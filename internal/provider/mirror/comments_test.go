package mirror

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const revisedRepo = "https://git.example.com/octo/hello"

// revising is a card with one comment by a trusted person.
type revising struct {
	t       *testing.T
	report  provider.Report
	comment provider.Comment
	card    tracker.Card
	stored  []tracker.Comment
	lag     time.Duration
}

func newRevising(t *testing.T) *revising {
	t.Helper()
	t.Parallel()
	r := &revising{t: t, comment: provider.Comment{ID: "1", Body: "a", At: time.Unix(1e9, 0), By: provider.Person{Login: "mona", Presumed: tracker.Trusted}}}
	r.report.Issue.External = tracker.External{Provider: "gitea", URL: revisedRepo + "/issues/1"}
	r.stored = []tracker.Comment{r.comment.OnCard("h", &r.report.Issue.External)}
	return r
}

func (r *revising) second(n int) time.Time { return r.comment.At.Add(time.Duration(n) * time.Second) }

func (r *revising) text(body string, second int) provider.Comment {
	c := r.comment
	c.Body = body
	c.EditedAt = r.second(second)
	return c
}

// revise returns the texts of the card's comments. Only eve is an outsider.
func (r *revising) revise(revisions *provider.Revisions, asked time.Time) string {
	r.report.Revisions = revisions
	reviser := Reviser{Hook: &trigger.Hook{HookSpec: trigger.HookSpec{Comments: new(true)}}, Report: &r.report, Asked: asked, ClockLag: r.lag}
	reviser.IsOutsider = func(a tracker.Account) (bool, error) { return a.Login == "eve", nil }
	var err error
	r.stored, _, err = reviser.Revise(&r.card, r.stored)
	require.NoError(r.t, err)
	var texts []string
	for _, c := range r.card.Comments(r.stored) {
		texts = append(texts, c.Body)
	}
	return strings.Join(texts, " ")
}

func (r *revising) edit(from, to string, second int, editor provider.Person) string {
	return r.revise(provider.EditedComment(r.text(to, second), editor, from), time.Time{})
}

func TestASlowClockLetsNoOlderListReplaceAComment(t *testing.T) {
	r := newRevising(t)
	r.lag = 50 * time.Second
	require.Equal(t, "c", r.edit("b", "c", 10, r.comment.By))
	listed := provider.ListedComments([]provider.Comment{r.text("b", 10)})
	require.Equal(t, "c", r.revise(listed, r.second(60)))
	require.Equal(t, "b", r.revise(listed, r.second(70)))
}

func TestOnlyALaterTextReplacesAComment(t *testing.T) {
	r := newRevising(t)
	mona := r.comment.By
	list := func(c provider.Comment, asked int) string {
		return r.revise(provider.ListedComments([]provider.Comment{c}), r.second(asked))
	}
	require.Equal(t, "c", r.edit("b", "c", 10, mona))
	require.Equal(t, "c", r.edit("a", "b", 10, mona))
	require.Equal(t, "d", r.edit("c", "d", 10, mona))
	require.Equal(t, "d", list(r.comment, 60))
	require.Equal(t, "d", list(r.text("c", 10), 10))
	require.Equal(t, "e", list(r.text("e", 10), 60))
	require.Equal(t, "e", r.edit("f", "e", 80, mona))
	require.Equal(t, "e", r.edit("e", "f", 70, mona))
}

func TestW15_AnEditGivesAnOutsidersWordsNoTrust(t *testing.T) {
	r := newRevising(t)
	r.edit("a", "b", 1, provider.Person{Login: "private-member", Presumed: tracker.Outsider})
	require.True(t, r.stored[0].ByTrustedPerson())
	r.edit("b", "c", 2, provider.Person{Login: "eve", Presumed: tracker.Outsider})
	require.True(t, r.stored[0].ByOutsider())
	require.Equal(t, "d", r.edit("c", "d", 3, r.comment.By))
	require.True(t, r.stored[0].ByOutsider())
	require.Equal(t, "mona", r.stored[0].Actor.ID)
}

func TestAListDeletesOnlyWhatItWouldHave(t *testing.T) {
	r := newRevising(t)
	at, pull := r.comment.At, revisedRepo+"/pulls/2"
	r.stored = append(r.stored,
		tracker.Comment{ID: "k", Body: "local", At: at},
		tracker.Comment{ID: "gitea-2", Body: "new", At: at, URL: r.report.Issue.URL, ReceivedAt: r.second(60)},
		tracker.Comment{ID: "gitea-3", Body: "pull", At: at, URL: pull + "#issuecomment-3"},
		tracker.Comment{ID: "gitea-4", Body: "/inline", At: at, URL: pull + "#issuecomment-4"},
		tracker.Comment{ID: "gitea-review-5", Body: "review", At: at, URL: pull + "#issuecomment-5"},
		tracker.Comment{ID: "gitea-6", Body: "other", At: at, URL: pull + "0#issuecomment-6"},
	)
	require.Equal(t, "a local new pull /inline review other", r.revise(&provider.Revisions{}, r.second(60)))
	require.Equal(t, "local new pull /inline review other", r.revise(&provider.Revisions{Complete: true}, r.second(60)))
	r.report.Issue.URL = pull
	require.Equal(t, "local new /inline review other", r.revise(&provider.Revisions{Complete: true, OmitsCommands: true}, r.second(90)))
}

func TestE6_AnEditMakesRoom(t *testing.T) {
	r := newRevising(t)
	long := strings.Repeat("x", tracker.CommentMaxBytes)
	for n := range tracker.CommentsMaxBytes / tracker.CommentMaxBytes {
		r.stored = append(r.stored, tracker.Comment{ID: strconv.Itoa(n), Body: long[1:], At: r.second(n)})
	}
	r.edit("a", long+long, 1, r.comment.By)
	require.True(t, r.stored[0].Excerpt)
	require.Equal(t, "1", r.stored[1].ID)
	require.Len(t, r.stored, r.card.CommentCount)
	require.False(t, r.card.TooManyComments())
}
