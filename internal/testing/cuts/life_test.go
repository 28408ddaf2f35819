//go:build soak

package cuts

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/random"
	life "github.com/triggerd/triggerd/internal/testing/story"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// parked is a column that no trigger names. Moving a card there does not stop its run.
	parked = "Parked"
	// faultsFor limits how long faults are injected, so that the cards can finish.
	faultsFor = 90 * time.Second
)

// TestSoakLife plays the story of docs/bots.md for many cards at once, locally and on GitHub, while
// replicas are killed and their database commands are cut. A person moves some of the cards in between. Each move
// and comment must happen once, each answer must reach its script, and no move of the person may be undone.
func TestSoakLife(t *testing.T) {
	t.Cleanup(chaos.Build())
	seed := random.Seed(t)
	fleet := newCutFleet(t)
	admin, err := client.New(client.Params{URL: fleet.url, Token: fleet.token})
	require.NoError(t, err)
	s := life.Start(t, life.Params{
		API: admin, Home: t.TempDir(), Parallel: 32,
		Patience: 150 * time.Second, // a launch whose fetch was lost may wait for two minutes
		Env:      []string{"TRIGGERD_SERVER=" + fleet.url, "TRIGGERD_TOKEN=" + fleet.token, "TRIGGERD_TENANT=" + life.Tenant},
	})
	onGitHub := s.ConnectProject(t, parked)

	var pairs []*pair
	for n := range 12 {
		p := &pair{Story: s, detour: detour(n % 4), random: rand.New(rand.NewPCG(seed, uint64(n)+1))}
		titles := []string{fmt.Sprintf("First %02d", n), fmt.Sprintf("Blocked %02d", n)}
		if n < 3 {
			p.person = onGitHub
			p.first = s.IssueCard(t, onGitHub.Project, titles[0], nil)
			p.blocked = s.IssueCard(t, onGitHub.Project, titles[1], p.first)
		} else {
			p.person = byAPI{s, fleet, p.random}
			p.first = s.LocalCard(t, titles[0], nil)
			p.blocked = s.LocalCard(t, titles[1], p.first)
		}
		pairs = append(pairs, p)
	}

	began := time.Now()
	playing, stop := context.WithTimeout(t.Context(), faultsFor)
	var players sync.WaitGroup
	for n, p := range pairs {
		players.Go(func() {
			t.Run(fmt.Sprintf("%s %s", p.first.Title, detourNames[p.detour]), func(t *testing.T) {
				time.Sleep(time.Duration(n) * 4 * time.Second) // so that the faults meet every step
				defer func() {
					if t.Failed() {
						t.Log(s.Run(t, "cards", "show", p.first.Name), s.Run(t, "cards", "show", p.blocked.Name))
					}
				}()
				p.play(t)
			})
		})
	}
	go func() {
		players.Wait()
		stop()
	}()
	defer players.Wait()
	faults := fleet.disturb(playing, t, rand.New(rand.NewPCG(seed, 0)))
	players.Wait()
	t.Logf("%d cards in %s; faults: %v", 2*len(pairs), time.Since(began).Round(time.Second), faults)
	for _, k := range lifeFaults {
		require.Positive(t, faults[k], "no fault of the kind %q was injected", k)
	}
	if t.Failed() {
		return
	}

	events := fleet.Check(t, life.Tenant, func() []string { return nil }, func(*trigger.Event) []string { return nil })
	skipped := 0
	for _, p := range pairs {
		p.check(t) // again, now that nothing is left to do
		if p.overruled {
			skipped++
		}
	}
	t.Logf("%d events; a person's move overruled an action on %d cards", len(events), skipped)
}

// detour is what the person does to the first card of a pair, besides the story.
type detour int

const (
	noDetour         detour = iota
	takeBack                // moves it back to Todo, and starts again
	parkBeforeAnswer        // so then.succeeded must not move it
	parkAfterAnswer         // which races with then.succeeded
)

var detourNames = []string{"plain", "taken back", "parked before the answer", "parked after the answer"}

// pair is a card and the card that it blocks.
type pair struct {
	*life.Story
	person         life.Person
	first, blocked *life.Card
	detour         detour
	random         *rand.Rand
	// moves are the moves that the first card must have.
	moves     []string
	overruled bool
}

func (p *pair) play(t *testing.T) {
	t.Helper()
	c := p.first
	p.Queue(t, p.person, p.blocked)
	if p.detour == takeBack {
		p.takeBack(t)
	}
	p.person.Move(t, c, life.Ready)
	p.AwaitQuestion(t, p.person, c)
	p.moves = append(p.moves, "person: Ready", "ship: In progress")
	if p.detour == parkBeforeAnswer || p.detour == parkAfterAnswer {
		p.parkAndAnswer(t)
	} else {
		p.person.Answer(t, c, c.Reply())
		p.AwaitReview(t, p.person, c, "Ready for review: ")
		p.moves = append(p.moves, "ship: Review")
	}
	p.Fix(t, p.person, c)
	p.RequireBlocked(t, p.blocked)
	p.Merge(t, p.person, c)
	p.moves = append(p.moves, "fix: In progress", "fix: Review", "finish: Done")

	p.AwaitQuestion(t, p.person, p.blocked)
	p.person.Answer(t, p.blocked, p.blocked.Reply())
	p.AwaitReview(t, p.person, p.blocked, "Ready for review: ")
	p.check(t)
}

func (p *pair) check(t *testing.T) {
	t.Helper()
	p.Check(t, p.first, 2, p.moves)
	p.Check(t, p.blocked, 1, []string{"person: Ready", "ship: In progress", "ship: Review"})
	p.person.See(t, p.first, life.Done)
	p.person.See(t, p.blocked, life.Review)
}

// takeBack moves the card to Ready and back. For a local card, that races with the launch and then.started.
func (p *pair) takeBack(t *testing.T) {
	t.Helper()
	c := p.first
	p.person.Move(t, c, life.Ready)
	if c.Issue != nil {
		p.AwaitQuestion(t, p.person, c)
	}
	p.pause()
	p.person.Move(t, c, life.Todo)
	p.moves = append(p.moves, "person: Ready")
	p.Await(t, "the launch of "+c.Name, func() bool { return len(p.Launches(t, c)) > 0 })
	p.settle(t, life.Todo, "ship: In progress")
}

func (p *pair) parkAndAnswer(t *testing.T) {
	t.Helper()
	c := p.first
	if p.detour == parkAfterAnswer {
		p.person.Answer(t, c, c.Reply())
		p.pause()
		p.person.Move(t, c, parked)
	} else {
		p.person.Move(t, c, parked)
		p.AwaitColumn(t, c, parked)
		p.person.Answer(t, c, c.Reply())
	}
	p.AwaitComment(t, c, "Ready for review: ")
	p.settle(t, parked, "ship: Review")
	require.True(t, p.overruled || p.detour == parkAfterAnswer)
}

// pause waits about as long as an action takes, so that either side can win a race.
func (p *pair) pause() { time.Sleep(time.Duration(p.random.Int64N(int64(time.Second)))) }

// settle waits until the card is idle after the person's move to a column. That move must be its last. rival is the
// action's move that may have come just before.
func (p *pair) settle(t *testing.T, column, rival string) {
	t.Helper()
	c := p.first
	own := "person: " + column
	p.Await(t, own+" in the log of "+c.Name, func() bool { return slices.Contains(p.Moves(t, c), own) })
	p.AwaitIdle(t, c)
	moves := p.Moves(t, c)
	p.overruled = !slices.Contains(moves, rival)
	if !p.overruled {
		p.moves = append(p.moves, rival)
	}
	p.moves = append(p.moves, own)
	require.Equal(t, p.moves, moves)
	p.person.See(t, c, column)
}

// byAPI is a life.Person who uses the API, and repeats a request safely until its result is known.
type byAPI struct {
	story  *life.Story
	fleet  *cutFleet
	random *rand.Rand
}

// post sends a request with a header until the server accepts or rejects it, and returns the status and response.
func (p byAPI) post(t *testing.T, path string, body any, header, value string) (status int, text []byte) {
	t.Helper()
	encoded, err := json.Marshal(body)
	require.NoError(t, err)
	p.story.Await(t, "POST "+path, func() bool {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, p.fleet.url+path, bytes.NewReader(encoded))
		require.NoError(t, err)
		request.Header.Set("Authorization", "Bearer "+p.fleet.token)
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set(header, value)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return false
		}
		defer func() { _ = response.Body.Close() }()
		status = response.StatusCode
		text, err = io.ReadAll(response.Body)
		return err == nil && status < 500
	})
	return status, text
}

func (p byAPI) create(t *testing.T, path string, body any) {
	t.Helper()
	status, text := p.post(t, path, body, "Idempotency-Key", uuid.NewString())
	require.Less(t, status, 300, "%s: %s", path, text)
}

// Move uses If-Match, so that a repeated request can't move the card a second time.
func (p byAPI) Move(t *testing.T, c *life.Card, column string) {
	t.Helper()
	p.story.Await(t, "the move of "+c.Name, func() bool {
		var read api.Card
		etag, err := p.story.API.Get(t.Context(), c.Path(), nil, &read)
		if err != nil {
			return false
		}
		status, text := p.post(t, c.Path("move"), api.MoveBody{Column: column}, "If-Match", etag)
		if status == http.StatusOK {
			return true
		}
		require.Equal(t, http.StatusPreconditionFailed, status, "%s", text)
		card, err := tracker.CardGet(t.Context(), p.fleet.store, life.Tenant, read.ID)
		require.NoError(t, err)
		return slices.ContainsFunc(card.Moves, func(m tracker.Move) bool { return m.ByPerson && m.Rev > read.Rev })
	})
}

// Answer uses a comment or the answer call, at random.
func (p byAPI) Answer(t *testing.T, c *life.Card, text string) {
	t.Helper()
	if p.random.IntN(2) == 0 {
		p.Comment(t, c, text)
		return
	}
	p.create(t, client.Path("tenants", life.Tenant, "effects", p.story.Launches(t, c)[0].ID, "answer"), api.AnswerBody{Text: text})
}

func (p byAPI) Comment(t *testing.T, c *life.Card, text string) {
	t.Helper()
	p.create(t, c.Path("comments"), api.CommentBody{Body: text})
}

func (p byAPI) See(t *testing.T, c *life.Card, column string) {
	t.Helper()
	p.story.AwaitColumn(t, c, column)
}
