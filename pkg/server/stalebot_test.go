package server

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/web/gallery"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const staleBoard = `
boards:
  - {name: team, columns: [{id: todo}, {id: done, terminal: true}, {id: dropped, terminal: true}]}
connections:
  - {name: gitea, provider: gitea, repositories: [%q], board: team, columns: {open: todo, closed: done, not_planned: dropped}, link_pull_requests: true, comments: true, secret: {env: TOKEN}, token: {env: TOKEN}}
`

// staleBot is the gallery's stale bot on Gitea's stand-in, in virtual time.
type staleBot struct {
	*giteatest.Repo
	t       *testing.T
	store   *boardmem.Store
	replica *Server
	down    atomic.Bool
}

// RoundTrip takes some time, so that the timers of a replica that starts are ahead of its first poll.
func (b *staleBot) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(300 * time.Millisecond)
	if b.down.Load() {
		return nil, http.ErrServerClosed
	}
	return b.Server.RoundTrip(r)
}

func (b *staleBot) connect() {
	t := b.t
	sealer, err := seal.Parse(seal.NewKey())
	require.NoError(t, err)
	file, err := apply.Parse("triggers.yaml", []byte(fmt.Sprintf(staleBoard, b.Page())+gallery.Named("stale").File))
	require.NoError(t, err)
	// With a personal token, the bot's own changes look like that person's.
	secrets := map[apply.SecretRef]string{{Env: "TOKEN"}: b.Token(t, giteatest.Owner, giteatest.Scopes...)}
	result, err := apply.Apply(t.Context(), file, apply.Params{Store: b.store, Sealer: sealer, Clock: b.store, Secrets: secrets})
	require.NoError(t, err)
	for _, change := range result.Changes {
		require.Empty(t, change.Warnings)
	}
	timing := TimingDefault()
	timing.GitHubEvery = time.Minute
	timing.Poll = 2 * time.Second
	b.replica, err = New(Params{Store: b.store, Sealer: sealer, Trackers: b, Name: "replica", Timing: timing})
	require.NoError(t, err)
}

// passDay runs the replica for a few minutes, like one on a laptop. The day is slightly longer than 24 hours,
// so that a timer is due when the replica starts on its day.
func (b *staleBot) passDay() {
	ctx := context.WithoutCancel(b.t.Context())
	require.NoError(b.t, b.replica.engine.Start(ctx))
	require.NoError(b.t, b.replica.polls.Start(ctx))
	time.Sleep(2 * time.Minute)
	b.replica.polls.Stop()
	b.replica.engine.Stop()
	time.Sleep(duration.Day)
}

// staleStory is an outsider's issue. People comment on it, close it or reopen it on some days.
type staleStory struct {
	comments       []int
	closed, opened int
	label          string
	// want has the days on which the issue's state changes, and warnings is the number of the bot's comments.
	want     string
	warnings int

	issue      *giteatest.Issue
	state, got string
}

func (s *staleStory) act(t *testing.T, day int) {
	t.Helper()
	switch {
	case slices.Contains(s.comments, day):
		s.issue.Comment(t, giteatest.Outsider, "It still happens.")
	case day == s.closed:
		s.issue.Edit(t, giteatest.Outsider, giteatest.Object{"state": "closed"})
	case day == s.opened:
		s.issue.Edit(t, giteatest.Outsider, giteatest.Object{"state": "open"})
	}
}

func (s *staleStory) observe(t *testing.T, day int) {
	t.Helper()
	state := "fresh"
	if now := s.issue.State(t); now.Closed {
		state = "closed"
	} else if slices.Contains(now.Labels, "stale") {
		state = "stale"
	}
	if state != s.state {
		s.got += fmt.Sprintf("%d:%s ", day, state)
	}
	s.state = state
}

func TestW17_TheStaleBotOverHalfAYear(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	const outageFrom, outageTo = 105, 109
	stories := map[string]*staleStory{
		"discussed":                 {comments: []int{50, 100, 150}},
		"pinned":                    {label: "pinned"},
		"silent":                    {want: "60:stale 67:closed ", warnings: 1},
		"rescued":                   {comments: []int{63}, want: "60:stale 63:fresh 123:stale 130:closed ", warnings: 2},
		"rescued in the last night": {comments: []int{67}, want: "60:stale 67:fresh 127:stale 134:closed ", warnings: 2},
		"rescued in an outage":      {comments: []int{40, 106}, want: "100:stale 110:fresh 170:stale 177:closed ", warnings: 2},
		"closed by its reporter":    {closed: 10, comments: []int{20}, want: "10:closed "},
		"reopened":                  {opened: 80, want: "60:stale 67:closed 80:fresh 140:stale 147:closed ", warnings: 2},
	}
	synctest.Test(t, func(t *testing.T) {
		b := &staleBot{Repo: giteatest.InProcess(t).Repo(t), t: t, store: boardmem.New()}
		for title, s := range stories {
			s.issue = b.Open(t, giteatest.Outsider, title)
			s.state = "fresh"
			if s.label != "" {
				s.issue.Label(t, giteatest.Writer, s.label)
			}
		}
		time.Sleep(365 * duration.Day) // old issues count from the save
		b.connect()
		b.passDay()
		for day := 1; day <= 183; day++ {
			for _, s := range stories {
				s.act(t, day)
			}
			b.down.Store(day >= outageFrom && day <= outageTo)
			b.passDay()
			for _, s := range stories {
				s.observe(t, day)
			}
		}
		for title, s := range stories {
			assert.Equal(t, s.want, s.got, title)
			assert.Len(t, s.issue.Comments(t), len(s.comments)+s.warnings, title)
		}
		rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: "home", Limit: 1000})
		require.NoError(t, err)
		rows = slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.State == trigger.StateDone })
		require.Len(t, rows, 1, "only the discussed issue has a timer")
	})
}
