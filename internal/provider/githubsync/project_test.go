package githubsync

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPullRequestBecomesACard(t *testing.T) {
	t.Parallel()
	for _, p := range realPayloads(t) {
		if p.Event != "pull_request" {
			continue
		}
		d, err := ParseIssue(p.Body)
		require.NoError(t, err)
		card, events := apply(t, nil, delivery{p.Name, d})
		require.Equal(t, &tracker.External{
			Provider: "github", Repo: "Codertocat/Hello-World", Number: 2, URL: "https://github.com/Codertocat/Hello-World/pull/2", PullRequest: true,
		}, card.External)
		require.Equal(t, []string{"bug"}, card.Labels)
		require.Len(t, events, 1)

		closed := strings.Replace(strings.Replace(string(p.Body), `"action": "labeled"`, `"action": "closed"`, 1), `"state": "open"`, `"state": "closed"`, 1)
		d, err = ParseIssue([]byte(closed))
		require.NoError(t, err)
		card, _ = apply(t, card, delivery{"later", d})
		require.Equal(t, "done", card.ColumnID, "merged or not")

		_, err = ParseIssue([]byte(strings.Replace(string(p.Body), `"action": "labeled"`, `"action": "synchronize"`, 1)))
		require.ErrorIs(t, err, ErrUnused, "a push changes nothing on the card")
		for _, other := range []string{"review", "comment", "thread"} {
			body := strings.Replace(string(p.Body), `{`, `{"`+other+`": {"id": 1},`, 1)
			_, err = ParseIssue([]byte(strings.Replace(body, `"action": "labeled"`, `"action": "edited"`, 1)))
			require.ErrorIs(t, err, ErrUnused, "this is what happened to a %s", other)
		}
		_, err = ParseIssue([]byte(strings.Replace(string(p.Body), `"number": 2`, `"number": 0`, 2)))
		require.ErrorContains(t, err, "pull_request.number")
		return
	}
	t.Fatal("no pull request")
}

const itemMoved = `{"action":"edited",
	"projects_v2_item":{"id":9,"node_id":"I","project_node_id":"P","content_node_id":"C","content_type":"Issue","created_at":"2026-01-01T00:00:00Z","updated_at":"2026-01-01T00:00:05Z","archived_at":null},
	"changes":{"field_value":{"field_node_id":"F","field_type":"single_select","field_name":"Status","project_number":5,
		"from":{"id":"s1","name":"Todo","color":"GRAY","description":""},"to":{"id":"s2","name":"Ready","color":"BLUE","description":null}}},
	"organization":{"login":"o"},"sender":{"login":"mona","id":1,"type":"User"}}`

func TestParseItem(t *testing.T) {
	t.Parallel()
	d, err := ParseItem([]byte(itemMoved))
	require.NoError(t, err)
	require.Equal(t, []string{"edited", "I", "P", "C", "F", "mona"}, []string{d.Action, d.ItemID, d.ProjectID, d.ContentID, d.FieldID, d.Sender.Login})
	require.True(t, d.Concerns(project))
	require.False(t, d.Concerns(&trigger.HookFollow{ProjectID: "other", StatusFieldID: "F"}))
	require.False(t, d.Concerns(&trigger.HookFollow{ProjectID: "P", StatusFieldID: "priority"}))
	require.False(t, d.Concerns(nil))
	issue := d.For(&githubapi.Item{Repository: "o/r", RepositoryID: 1, Number: 7}, "https://ghe.example.com")
	require.Equal(t, (&IssueDelivery{Issue: &Issue{Number: 7}, Repository: &Repository{ID: 1, HTMLURL: "https://ghe.example.com/o/r"}}).CardID("acme"), issue.CardID("acme"), "the card of the issue's own deliveries")
	require.Equal(t, &mirror.Status{ID: "s2", Was: "s1", OnProject: true}, issue.status)

	for _, change := range [][2]string{
		{`"edited"`, `"reordered"`}, {`"Issue"`, `"DraftIssue"`}, {`"single_select"`, `"date"`}, {`"field_value"`, `"body"`},
	} {
		_, err := ParseItem([]byte(strings.Replace(itemMoved, change[0], change[1], 1)))
		require.ErrorIs(t, err, ErrUnused, change[1])
	}
	for want, change := range map[string][2]string{
		"action": {`"edited"`, `""`}, "projects_v2_item.node_id": {`"node_id":"I"`, `"node_id":""`}, "project_node_id": {`"P"`, `""`},
		"updated_at": {`"updated_at"`, `"x"`}, "sender.login": {`"mona"`, `""`}, "byte": {`{`, `{{`},
	} {
		_, err := ParseItem([]byte(strings.Replace(itemMoved, change[0], change[1], 1)))
		var in *InputError
		require.ErrorAs(t, err, &in)
		require.Contains(t, err.Error(), want)
	}
}

// moved returns the delivery of a change of the status.
func moved(by, action, from, to string, second float64) delivery {
	at := now.Add(time.Duration(second * float64(time.Second)))
	d := ItemDelivery{Action: action, Sender: people[by], from: from, to: to, toKnown: action == actionEdited, updatedAt: at.Truncate(time.Second)}
	return delivery{v1(at), d.For(&githubapi.Item{Repository: "o/r", RepositoryID: 1, Number: 7, StatusID: to, StatusAt: at.Truncate(time.Second)}, trigger.GitHubServer)}
}

// onProject returns a story with a card that is in the column open, with the status Todo.
func onProject(t *testing.T) *story {
	s := newStory(t, withProject(), 1)
	s.item.StatusID, s.item.StatusAt = "s1", s.item.UpdatedAt
	s.look()
	require.Equal(t, tracker.KindImported, s.events[0].Kind)
	s.events = nil
	return s
}

func (s *story) columns() (out []string) {
	for _, e := range s.events {
		out = append(out, columnOf(e.Before)+" → "+columnOf(e.After))
	}
	return out
}

func TestTheColumnIsThatOfTheStatus(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.deliver(moved("mona", "edited", "s1", "s2", 5))
	require.Equal(t, []string{"open → ready"}, s.columns())
	require.Equal(t, tracker.KindMoved, s.events[0].Kind)
	require.Equal(t, "mona", s.events[0].Actor.ID)

	s.now = now.Add(10 * time.Second)
	s.onGitHub(people["mona"], actionClosed, "")
	s.deliver(s.onTheWay[0])
	require.Equal(t, []string{"open → ready"}, s.columns(), "the project decides, and not the state")

	s.deliver(moved("mona", "archived", "", "", 20))
	require.Equal(t, []string{"open → ready", "ready → done"}, s.columns(), "without a status, the state decides")
	s.deliver(moved("mona", "restored", "", "s2", 30))
	require.Equal(t, "ready", s.card.ColumnID)
	require.Equal(t, tracker.KindImported, s.events[2].Kind, "nobody has moved it to Ready now")
	s.deliver(moved("mona", "deleted", "", "", 40))
	require.Equal(t, "done", s.card.ColumnID)
}

func TestMovesInAnotherOrder(t *testing.T) {
	t.Parallel()
	for _, second := range []float64{5.5, 9} {
		s := onProject(t)
		first, then := moved("mona", "edited", "s1", "s2", 5.1), moved("mona", "edited", "s2", "s3", second)
		s.deliver(then)
		s.deliver(first)
		s.deliver(then)
		require.Equal(t, []string{"open → doing"}, s.columns())
	}
	s := onProject(t)
	s.deliver(moved("mona", "edited", "s1", "s2", 5))
	s.deliver(moved("mona", "edited", "s3", "s2", 20)) // the move to Doing was lost
	require.Equal(t, []string{"open → ready", "doing → ready"}, s.columns())
	require.Equal(t, 2, s.forColumn)
}

func TestAStatusWithoutAColumnChangesNothing(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	d := moved("mona", "edited", "s1", "new", 5)
	_, _, err := Merge(s.m, d.id, d.d)(s.card.Clone(), now)
	require.ErrorIs(t, err, mirror.ErrNewStatus)

	d = moved("mona", "edited", "s1", "s2", 5)
	other := s.m
	other.BoardID = "b2"
	next, _, err := Merge(other, d.id, d.d)(s.card.Clone(), now)
	require.NoError(t, err)
	require.Nil(t, next, "the project of another board")
	next, _, err = Merge(mapping, d.id, d.d)(s.card.Clone(), now)
	require.NoError(t, err)
	require.Nil(t, next, "the hook follows no project")
}

func TestWithoutACardTheIssueIsLookedUp(t *testing.T) {
	t.Parallel()
	d := moved("mona", "edited", "s1", "s2", 5)
	_, _, err := Merge(withProject(), d.id, d.d)(nil, now)
	require.ErrorIs(t, err, mirror.ErrNoCard)
	off := moved("mona", "deleted", "", "", 5)
	next, _, err := Merge(withProject(), off.id, off.d)(nil, now)
	require.NoError(t, err)
	require.Nil(t, next)
	old := (&sequence{age: "old"}).delivery("labeled bug @0{bug}")
	_, _, err = Merge(withProject(), old.id, old.d)(nil, now)
	require.ErrorIs(t, err, mirror.ErrNoCard, "its status is unknown")
	only := mapping
	only.OnlyExisting = true
	next, _, err = Merge(only, old.id, old.d)(nil, now)
	require.NoError(t, err)
	require.Nil(t, next)

	// The issue has been in Ready for long, and is labelled now.
	s := newStory(t, withProject(), 1)
	s.item.StatusID, s.item.StatusAt = "s2", s.item.UpdatedAt
	s.now = now.Add(time.Minute)
	s.onGitHub(people["mona"], actionLabeled, "bug")
	s.deliver(s.onTheWay[0])
	require.Equal(t, "ready", s.card.ColumnID)
	require.Equal(t, []int{1, 0}, []int{s.forLabel, s.forColumn}, s.text())
}

func TestClosingAnIssueThatHasAStatusIsNoMove(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.now = now.Add(10 * time.Second)
	s.onGitHub(people["hubot"], actionLabeled, "docs") // lost
	s.onGitHub(people["mona"], actionClosed, "")
	s.deliver(s.onTheWay[1])
	require.Equal(t, tracker.KindLabeled, s.events[0].Kind)
	require.Empty(t, s.events[0].Actor.ID, "it is not known who set the label")
}

func TestAnItemWithoutAStatusMovesNoCard(t *testing.T) {
	t.Parallel()
	s := newStory(t, withProject(), 1)
	s.look()
	s.move("doing")
	s.deliver(moved("mona", "archived", "", "", 5))
	s.deliver(moved("mona", "restored", "", "", 9))
	s.deliver(moved("mona", "deleted", "", "", 12))
	require.Equal(t, "doing", s.card.ColumnID)
}
