package main

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheRulesChangeTheApplicationsCard(t *testing.T) {
	t.Parallel()
	app := testdb.Name(t)
	store := testdb.Store(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	var out strings.Builder
	var page string
	enter := readFunc(func() { page = signIn(t, linkText.FindString(out.String())) })
	require.NoError(t, run(ctx, testdb.URI(t), app, store.Database().Name(), enter, &out))
	require.Equal(t, `Mona creates a card
her move to done is rolled back: a finished card needs an assignee
she moves the card to ready
the feed returns the results: labels ["claimed" "stale"], comments ["Is anyone working on this?"]
the card is assigned to her ObjectId: true, and is still due at 2037-03-31 17:00:00
Mona edits her team's triggers at LINK
Press Enter to stop.
`, linkText.ReplaceAllString(out.String(), "LINK"))
	require.Contains(t, out.String(), manual.Example(t, "docs/embedding.md", "the feed returns"))
	require.Contains(t, page, "New trigger")

	var columns []string
	require.NoError(t, store.Database().Collection("board_events").Distinct(ctx, "after.column_id", bson.D{}).Decode(&columns))
	require.ElementsMatch(t, []string{"todo", "ready"}, columns, "the rolled-back move never arrives")
}

var linkText = regexp.MustCompile(`http://\S+`)

// readFunc is an input that calls the function, and then ends.
type readFunc func()

func (f readFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// signIn submits a link as its page does, and returns the page that follows.
func signIn(t *testing.T, link string) string {
	t.Helper()
	cookies, err := cookiejar.New(nil)
	require.NoError(t, err)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, link, nil)
	require.NoError(t, err)
	response, err := (&http.Client{Jar: cookies}).Do(request)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	page, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(page)
}

// fed is a card whose feed the test plays.
type fed struct {
	t   *testing.T
	app board
	card
}

func newFed(t *testing.T) fed {
	t.Helper()
	triggers := testdb.Store(t).Database()
	f := fed{t: t, app: newBoard(triggers.Client().Database(testdb.Name(t)), triggers)}
	f.card = card{
		ID: bson.NewObjectID(), Team: bson.NewObjectID(), Column: "todo",
		Assignees: []bson.ObjectID{bson.NewObjectID()}, Due: time.Date(2037, 3, 31, 17, 0, 0, 0, time.UTC),
	}
	require.NoError(t, f.app.create(t.Context(), f.card, f.Assignees[0]))
	return f
}

// receive launches the card's first state with some changes, and returns the stored card.
func (f fed) receive(version, rev int64, change func(*trigger.LaunchState)) (stored card) {
	f.t.Helper()
	state := trigger.LaunchState{Key: f.ID.Hex(), Version: version, Rev: rev, Column: f.Column, Assignees: f.state().Assignees, Due: f.state().Due}
	change(&state)
	body, err := json.Marshal(trigger.LaunchBody{State: &state})
	require.NoError(f.t, err)
	_, err = f.app.Launch(f.t.Context(), trigger.LaunchRequest{TenantID: f.Team.Hex(), Body: string(body)})
	require.NoError(f.t, err)
	require.NoError(f.t, f.app.cards.FindOne(f.t.Context(), bson.M{"_id": f.ID}).Decode(&stored))
	return stored
}

func TestALateLaunchChangesNothing(t *testing.T) {
	t.Parallel()
	f := newFed(t)
	columnAfter := func(version, rev int64, column string) string {
		return f.receive(version, rev, func(s *trigger.LaunchState) { s.Column = column }).Column
	}
	require.Equal(t, "done", columnAfter(1, 2, "done"))
	require.Equal(t, "done", columnAfter(1, 1, "todo"))
	require.NoError(t, f.app.move(t.Context(), f.ID, f.Assignees[0], "ready"))
	require.Equal(t, "ready", columnAfter(1, 3, "done"))
}

func TestAResultRevertsNoMissedWrite(t *testing.T) {
	t.Parallel()
	f := newFed(t)
	claim := func(s *trigger.LaunchState) { s.Labels = []string{"claimed"} }
	_, err := f.app.cards.UpdateByID(t.Context(), f.ID, bson.M{"$set": bson.M{"column": "done"}})
	require.NoError(t, err)
	require.Equal(t, "done", f.receive(1, 2, claim).Column)
	missed := bson.M{"version": 2, "actor": "bot:application", "move": "done"}
	require.NoError(t, f.app.triggers.Collection("card_outbox").FindOne(t.Context(), missed).Err())

	f.Column = "done"
	require.Equal(t, []string{"claimed"}, f.receive(2, 3, claim).Labels)
	require.Empty(t, f.receive(2, 4, func(*trigger.LaunchState) {}).Labels, "a stored result is no missed write")
}

func TestObjectIdsAndDatesSurviveAResult(t *testing.T) {
	t.Parallel()
	f := newFed(t)
	require.Equal(t, f.card, f.receive(1, 1, func(*trigger.LaunchState) {}), "an echo changes nothing")

	ada := bson.NewObjectID()
	stored := f.receive(1, 2, func(s *trigger.LaunchState) {
		s.Assignees = []string{ada.Hex(), "nobody"}
		s.Due = "2037-04-02"
	})
	require.Equal(t, []bson.ObjectID{ada}, stored.Assignees)
	require.Equal(t, f.Due.AddDate(0, 0, 2), stored.Due)
	refusals, err := f.app.triggers.Collection("card_outbox").CountDocuments(t.Context(), bson.M{"version": 2, "refusal": true, "unassign": "nobody"})
	require.NoError(t, err)
	require.EqualValues(t, 1, refusals)

	require.Zero(t, f.receive(2, 3, func(s *trigger.LaunchState) { s.Due = "" }).Due)
}

type brokenLauncher struct{}

func (brokenLauncher) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	panic("broken")
}

func TestALaunchersPanicIsLogged(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	warnings := make(logLines, 100)
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	triggers, err := start(t.Context(), store, sealer, brokenLauncher{}, warnings)
	require.NoError(t, err)
	t.Cleanup(triggers.Stop)
	app := newBoard(store.Database().Client().Database(testdb.Name(t)), store.Database())
	team := bson.NewObjectID()
	mona := bson.NewObjectID()
	require.NoError(t, signUp(t.Context(), store, sealer, app, team, mona))
	require.NoError(t, app.create(t.Context(), card{ID: bson.NewObjectID(), Team: team, Column: "ready"}, mona))
	for line := ""; !strings.Contains(line, "panic"); {
		line = wait.Receive(t, "the warning about the panic", warnings)
	}
}

// logLines is a log that drops the lines for which it has no room.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}
