package githubsync

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	mapping = Mapping{HookID: "h", BoardID: "b", OpenColumn: "open", ClosedColumn: "done"}
	now     = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
)

// content describes a card without its history.
func content(c *tracker.Card) string {
	return fmt.Sprintf("%s/%s %q %q labels=%v assignees=%v", c.BoardID, c.ColumnID, c.Title, c.Body,
		slices.Sorted(slices.Values(c.Labels)), slices.Sorted(slices.Values(c.Assignees)))
}

// apply merges deliveries in this order, and returns the card and its events.
func apply(t *testing.T, card *tracker.Card, ds ...delivery) (*tracker.Card, []*tracker.BoardEvent) {
	t.Helper()
	var events []*tracker.BoardEvent
	for _, d := range ds {
		next, event, err := Merge(mapping, d.id, d.d)(card.Clone(), now)
		require.NoError(t, err)
		if next != nil {
			require.NoError(t, next.Validate())
			card = next
		}
		if event != nil {
			events = append(events, event)
		}
	}
	return card, events
}

type delivery struct {
	id string
	d  *IssueDelivery
}

// issueDeliveries parses the `issues` deliveries among the payloads.
func issueDeliveries(t *testing.T, payloads []Payload) (out []delivery) {
	t.Helper()
	for _, p := range payloads {
		if p.Event == "issues" {
			d, err := ParseIssue(p.Body)
			require.NoError(t, err)
			out = append(out, delivery{p.Name, d})
		}
	}
	require.Len(t, out, 4)
	return out
}

func permutations[T any](list []T) (out [][]T) {
	if len(list) <= 1 {
		return [][]T{slices.Clone(list)}
	}
	for i := range list {
		rest := slices.Delete(slices.Clone(list), i, i+1)
		for _, p := range permutations(rest) {
			out = append(out, append([]T{list[i]}, p...))
		}
	}
	return out
}

func TestEveryPermutationOfTheShippedFilesEndsInTheSameCard(t *testing.T) {
	t.Parallel()
	all := permutations(issueDeliveries(t, realPayloads(t)))
	require.Len(t, all, 24)
	for _, order := range all {
		var names []string
		for _, d := range order {
			names = append(names, d.id)
		}
		// Each delivery comes twice, the second time under another id.
		again := slices.Clone(order)
		for i := range again {
			again[i].id += "-again"
		}
		card, _ := apply(t, nil, append(order, again...)...)
		require.Equal(t, `b/open "Spelling error in the README file" "It looks like you accidently spelled 'commit' with two 't's." labels=[] assignees=[Codertocat]`,
			content(card), "%v", names)
	}
}

func TestShippedFilesMakeTheseEvents(t *testing.T) {
	t.Parallel()
	ds := issueDeliveries(t, realPayloads(t)) // assigned, labeled, opened, unlabeled
	assigned, labeled, opened, unlabeled := ds[0], ds[1], ds[2], ds[3]
	_, events := apply(t, nil, opened, labeled, assigned, unlabeled)
	require.Len(t, events, 2, "labeled and assigned change nothing: the issue was opened so")
	require.Equal(t, tracker.KindCreated, events[0].Kind)
	require.Equal(t, "open", events[0].ToColumn)
	require.Equal(t, tracker.Actor{Kind: tracker.ActorHuman, ID: "Codertocat", Via: "hook:h"}, events[0].Actor)
	require.Equal(t, tracker.KindUnlabeled, events[1].Kind)
	require.Equal(t, []string{"bug"}, events[1].Removed)

	card, events := apply(t, nil, unlabeled, opened)
	require.Len(t, events, 1)
	require.Equal(t, tracker.KindCreated, events[0].Kind, "the issue is new")
	require.Empty(t, card.Labels, "the action wins over the snapshot that it came with")
	require.Equal(t, &tracker.External{Provider: "github", Repo: "Codertocat/Hello-World", Number: 1, URL: "https://github.com/Codertocat/Hello-World/issues/1"}, card.External)
}

// history simulates random changes of an issue, and returns their deliveries in order.
func history(r *rand.Rand, steps int) []delivery {
	issue := Issue{Number: 7, Title: "t0", Body: "b0", State: stateOpen, Labels: boundedList[Label]{}, Assignees: boundedList[User]{}, UpdatedAt: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	precise := issue.UpdatedAt
	var out []delivery
	emit := func(action string, set func(*IssueDelivery)) {
		issue.UpdatedAt = precise.Truncate(time.Second)
		snap := issue
		snap.Labels, snap.Assignees = slices.Clone(issue.Labels), slices.Clone(issue.Assignees)
		d := &IssueDelivery{Action: action, Issue: &snap, Repository: &Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"}, Sender: people["mona"]}
		set(d)
		out = append(out, delivery{v1(precise), d})
		precise = precise.Add(time.Duration(100+r.IntN(600)) * time.Millisecond)
	}
	names := func() (l []string) {
		for _, x := range issue.Labels {
			l = append(l, x.Name)
		}
		return l
	}
	logins := func() (l []string) {
		for _, x := range issue.Assignees {
			l = append(l, x.Login)
		}
		return l
	}
	emit(actionOpened, func(*IssueDelivery) {})
	for n := range steps {
		switch r.IntN(6) {
		case 0, 1:
			name := []string{"bug", "docs", "ship-it"}[r.IntN(3)]
			if slices.Contains(names(), name) {
				issue.Labels = slices.DeleteFunc(issue.Labels, func(l Label) bool { return l.Name == name })
				emit(actionUnlabeled, func(d *IssueDelivery) { d.Label = &Label{labelID(name), name} })
			} else {
				issue.Labels = append(issue.Labels, Label{labelID(name), name})
				emit(actionLabeled, func(d *IssueDelivery) { d.Label = &Label{labelID(name), name} })
			}
		case 2:
			login := []string{"mona", "hubot"}[r.IntN(2)]
			if slices.Contains(logins(), login) {
				issue.Assignees = slices.DeleteFunc(issue.Assignees, func(u User) bool { return u.Login == login })
				emit(actionUnassigned, func(d *IssueDelivery) { u := people[login]; d.Assignee = &u })
			} else {
				issue.Assignees = append(issue.Assignees, people[login])
				emit(actionAssigned, func(d *IssueDelivery) { u := people[login]; d.Assignee = &u })
			}
		case 3:
			if issue.State == stateOpen {
				issue.State = stateClosed
				emit(actionClosed, func(*IssueDelivery) {})
			} else {
				issue.State = stateOpen
				emit(actionReopened, func(*IssueDelivery) {})
			}
		case 4:
			old := issue.Title
			issue.Title = fmt.Sprint("t", n)
			emit(actionEdited, func(d *IssueDelivery) { d.Changes.Title = &OldText{old} })
		case 5:
			old := issue.Body
			issue.Body = fmt.Sprint("b", n)
			emit(actionEdited, func(d *IssueDelivery) { d.Changes.Body = &OldText{old} })
		}
	}
	return out
}

// v1 returns a UUID of version 1 for this time, like GitHub's delivery ids.
func v1(at time.Time) string {
	const epoch = 0x01B21DD213814000 // from 1582-10-15 to 1970, in units of 100 ns
	ticks := uint64(at.UnixNano()/100) + epoch
	return fmt.Sprintf("%08x-%04x-1%03x-8000-000000000001", uint32(ticks), uint16(ticks>>32), uint16(ticks>>48)&0xfff)
}

func TestAnyOrderOfAnyHistoryEndsInTheIssueAsItIs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	id, err := uuid.Parse(v1(now))
	require.NoError(t, err)
	sec, _ := id.Time().UnixTime()
	require.Equal(t, now.Unix(), sec)

	first := random.Seed(t)
	for n := range random.Longer(uint64(400)) {
		seed := first + n
		r := rand.New(rand.NewPCG(seed, 1))
		ds := history(r, 3+r.IntN(10))
		last := ds[len(ds)-1].d.Issue
		want := &tracker.Card{BoardID: "b", ColumnID: "open", Title: last.Title, Body: last.Body}
		if last.State == stateClosed {
			want.ColumnID = "done"
		}
		for _, l := range last.Labels {
			want.Labels = append(want.Labels, l.Name)
		}
		for _, a := range last.Assignees {
			want.Assignees = append(want.Assignees, a.Login)
		}
		for range 20 {
			card, _ := apply(t, nil, ds...)
			require.Equal(t, content(want), content(card), "seed %d: %s", seed, dump(ds))
			r.Shuffle(len(ds), func(i, j int) { ds[i], ds[j] = ds[j], ds[i] })
		}
	}
}

func dump(ds []delivery) string {
	var out []string
	for _, d := range ds {
		raw, _ := json.Marshal(d.d)
		out = append(out, d.id+" "+string(raw))
	}
	return strings.Join(out, "\n")
}

func TestSigned(t *testing.T) {
	t.Parallel()
	// This example is from GitHub's documentation.
	secret, body := []byte("It's a Secret to Everybody"), []byte("Hello, World!")
	good := "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17"
	signed := func(secret, body []byte, signature string) bool {
		h := newHash(secret)
		h.Write(body)
		return Signed(h, signature)
	}
	require.Equal(t, good, Sign(secret, body))
	require.True(t, signed(secret, body, good))
	for _, bad := range []string{"", "sha256=", strings.ToUpper(good), good[7:], good + "0", "sha1=" + good[7:]} {
		require.False(t, signed(secret, body, bad), bad)
	}
	require.False(t, signed(secret, append(body, ' '), good))
	require.False(t, signed([]byte("other"), body, good))
}

func TestParseIssueNamesWhatIsWrong(t *testing.T) {
	t.Parallel()
	ok := `"issue":{"number":1,"title":"t","state":"open","updated_at":"2019-05-15T15:20:18Z"},"repository":{"id":1,"full_name":"o/r","html_url":"https://github.com/o/r"},"sender":{"login":"m","type":"User"}`
	for body, want := range map[string]string{
		`{`:                       "byte",
		`[]`:                      "JSON object",
		`{"action":7,` + ok + `}`: "action",
		`{` + ok + `}`:            "action: is missing",
		`{"action":"opened"}`:     "issue.number",
		`{"action":"opened","issue":{"number":"secret-x"}}`:                                           "issue.number",
		`{"action":"opened","issue":{"number":1,"state":"open","updated_at":"2019-05-15T15:20:18Z"}}`: "repository.id",
		`{"action":"opened",` + strings.Replace(ok, `"state":"open"`, `"state":"secret-x"`, 1) + `}`:  "issue.state",
		`{"action":"opened",` + strings.Replace(ok, `2019-05-15T15:20:18Z`, `secret-x`, 1) + `}`:      "body",
		"{\"action\":\"\xff\"}": "UTF-8",
	} {
		_, err := ParseIssue([]byte(body))
		var in *InputError
		require.ErrorAs(t, err, &in, body)
		require.Contains(t, err.Error(), want, body)
		require.NotContains(t, err.Error(), "secret-x")
	}
	for body, want := range map[string]string{
		strings.Replace(ok, `https://github.com/o/r`, `javascript:secret-x`, 1): "external.url",
		strings.Replace(ok, `o/r`, `o/r;secret-x`, 1):                           "external.repo",
	} {
		_, err := ParseIssue([]byte(`{"action":"opened",` + body + `}`))
		var field *tracker.FieldError
		require.ErrorAs(t, err, &field, body)
		require.Equal(t, want, field.Field)
		require.NotContains(t, err.Error(), "secret-x")
	}
}

// Deliveries that cards don't need may lack any field.
func TestUnusedActionsNeedNoFields(t *testing.T) {
	t.Parallel()
	for _, body := range []string{
		`{"action":"typed"}`, `{"issue":7,"action":"typed"}`, `{"issue":{"updated_at":"soon"},"action":"typed"}`, `{"issue":{"labels":{}},"action":"typed"}`,
	} {
		_, err := ParseIssue([]byte(body))
		require.ErrorIs(t, err, ErrUnused, body)
	}
}

// GitHub signs the body of a delivery, but not the header with the event's name. So the
// body of a comment's delivery must not count as an issue's.
func TestACommentsDeliveryIsNoIssues(t *testing.T) {
	t.Parallel()
	body := `{"action":"deleted","comment":{"id":5},"issue":{"number":1,"title":"t","updated_at":"2019-05-15T15:20:18Z"},"repository":{"id":1,"full_name":"o/r","html_url":"https://github.com/o/r"},"sender":{"login":"m"}}`
	_, err := ParseIssue([]byte(body))
	require.ErrorIs(t, err, ErrUnused)
}

// A list that appears twice is refused, because it would take twice the memory.
func TestRepeatedListsAreRefused(t *testing.T) {
	t.Parallel()
	for _, list := range []string{`"labels":[],`, `"assignees":[null],`} {
		body := `{"action":"opened","issue":{` + strings.Repeat(list, 2) + `"number":1,"title":"t","updated_at":"2019-05-15T15:20:18Z"},"repository":{"id":1,"full_name":"o/r","html_url":"https://github.com/o/r"},"sender":{"login":"m"}}`
		_, err := ParseIssue([]byte(body))
		var in *InputError
		require.ErrorAs(t, err, &in, list)
	}
}

func TestTextsOfOneLine(t *testing.T) {
	t.Parallel()
	d, err := ParseIssue([]byte(`{"action":"labeled","label":{"id":1,"name":"a\u001b\n"},"issue":{"number":1,"title":"t\u0000","updated_at":"2019-05-15T15:20:18Z","labels":[{"id":1,"name":"a\u001b\n"}],"assignees":[{"id":1,"login":"m\u001b"}]},"repository":{"id":1,"full_name":"o/r","html_url":"https://github.com/o/r"},"sender":{"login":"m"}}`))
	require.NoError(t, err)
	card, _ := apply(t, nil, delivery{"x", d})
	require.Equal(t, "t\ufffd", card.Title)
	require.Equal(t, []string{"a\ufffd\ufffd"}, card.Labels)
	require.Equal(t, []string{"m\ufffd"}, card.Assignees)

	d, err = ParseIssue([]byte(`{"action":"assigned","assignee":{"id":2,"login":"n\u001b"},"issue":{"number":1,"title":"t","updated_at":"2019-05-15T15:20:19Z"},"repository":{"id":1,"full_name":"o/r","html_url":"https://github.com/o/r"},"sender":{"login":"m"}}`))
	require.NoError(t, err)
	card, _ = apply(t, card, delivery{"y", d})
	require.Equal(t, []string{"m\ufffd", "n\ufffd"}, card.Assignees)
}

func TestCardIDIsOfTheRepositoryAndTheNumber(t *testing.T) {
	t.Parallel()
	id := func(tenant, name, url string, repository, number int64) string {
		d := IssueDelivery{Issue: &Issue{Number: number}, Repository: &Repository{ID: repository, FullName: name, HTMLURL: url}}
		return d.CardID(tenant)
	}
	have := id("acme", "o/r", "https://github.com/o/r", 1, 1)
	require.Equal(t, uuid.Version(5), uuid.MustParse(have).Version())
	require.Equal(t, have, id("acme", "o/new", "https://GitHub.com/o/new", 1, 1))
	for _, other := range []string{
		id("acm", "o/r", "https://github.com/o/r", 1, 1), id("acme", "o/r", "https://github.com/o/r", 11, 1),
		id("acme", "o/r", "https://github.com/o/r", 1, 11), id("acme", "o/r", "https://ghe.example.com/o/r", 1, 1),
	} {
		require.NotEqual(t, have, other)
	}
}

func TestACardStaysOnItsBoard(t *testing.T) {
	t.Parallel()
	q := &sequence{age: "new"}
	card, _ := apply(t, nil, q.delivery("opened @0{bug}"))
	closed := q.delivery("closed @5{bug} closed")
	other := mapping
	other.HookID, other.BoardID, other.OpenColumn, other.ClosedColumn = "h2", "b2", "todo", "gone"
	next, event, err := Merge(other, closed.id, closed.d)(card.Clone(), now)
	require.NoError(t, err)
	require.Nil(t, event)
	require.Equal(t, "b", next.BoardID)
	require.Equal(t, "open", next.ColumnID, "the other board's columns mean nothing to this card")
	card, events := apply(t, card, closed)
	require.Len(t, events, 1, "the hook of the card's own board moves it")
	require.Equal(t, "done", card.ColumnID)

	deleted := q.delivery("deleted @9{bug} closed")
	next, event, err = Merge(other, deleted.id, deleted.d)(card.Clone(), now)
	require.NoError(t, err)
	require.Nil(t, event)
	require.Nil(t, next, "another board's hook does not delete it")
	card, events = apply(t, card, deleted)
	require.True(t, card.Deleted)
	require.Equal(t, tracker.KindDeleted, events[0].Kind)
}
