package policies

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// forgePull is a pull request on a stand-in. A request returns once the courier has its webhooks.
type forgePull interface {
	request(a pullAct)
	shows() (labels []string, isClosed bool)
}

// pullPlayer plays one story about a pull request.
type pullPlayer struct {
	*stage
	title string
	pull  forgePull
	state pullState
	acts  []pullAct
}

// playPulls plays a scene whose stories are about pull requests.
func playPulls(t *testing.T, sc scene) (histories []*pullHistory) {
	t.Helper()
	stories := sc.stories
	sc.stories = nil
	sc.epilogue = func(s *stage, _ []*player) { histories = s.playPullStories(stories) }
	playVirtual(t, sc)
	return histories
}

func (s *stage) playPullStories(stories []story) (histories []*pullHistory) {
	bystander := s.site.open(writer, "An issue")
	var players []*pullPlayer
	for i, steps := range stories {
		title := fmt.Sprintf("Change %d.", i)
		p := &pullPlayer{stage: s, title: title, pull: pullBeside(bystander, title)}
		players = append(players, p)
		if steps[0].does == predates {
			p.do(steps[0])
		}
	}
	time.Sleep(2*s.bounds.lag + redelivery)
	if s.feed == webhooks {
		time.Sleep(7 * time.Minute) // until a catch-up has passed them, they count as new
	}
	s.apply(fmt.Sprintf(connection, s.site.connection+", pull_requests: true, writes: {close_pull_requests: on}"))
	time.Sleep(s.bounds.lag)

	var playing sync.WaitGroup
	for i, p := range players {
		playing.Go(func() {
			for _, step := range stories[i][len(p.acts):] {
				time.Sleep(step.after)
				p.do(step)
			}
		})
	}
	playing.Wait()
	untilClosed := warnAfter + closeAfter + 3*(s.bounds.lag+s.bounds.work) + writeMax
	time.Sleep(untilClosed)

	histories = s.collectPulls(players)
	for i, h := range histories {
		if h.awaitsSecondRound() {
			time.Sleep(untilClosed)
			histories[i] = s.collectPulls(players)[i]
		}
	}
	assert.False(s.t, bystander.read()[closed], "a rule for pull requests has closed an issue")
	return histories
}

func (s *stage) collectPulls(players []*pullPlayer) (histories []*pullHistory) {
	rows, err := s.Mem.EffectList(s.t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 100_000})
	require.NoError(s.t, err)
	events := s.Events(s.t)
	for _, p := range players {
		histories = append(histories, p.collect(events, rows))
	}
	return histories
}

// do makes the request of a step, and first those that the forge requires for it.
func (p *pullPlayer) do(s step) {
	p.exclusively(func() {
		p.courier.delay(delaysOf(s, 0)...)
		defer p.courier.delay(p.echo)
		if len(p.acts) > 0 {
			_, p.state.closed = p.pull.shows()
		}
		if p.state.closed {
			p.request(mona, togglesClosed)
			if s.does == togglesClosed {
				return
			}
		}
		if s.does == merges && p.state.draft {
			p.request(mona, togglesDraft)
		}
		p.request(s.by, s.does)
	})
}

func (p *pullPlayer) request(by, verb string) {
	p.edits++
	p.state = p.state.with(verb, p.edits)
	a := pullAct{at: time.Since(p.began), by: by, verb: verb, after: p.state}
	p.acts = append(p.acts, a)
	p.pull.request(a)
}

func (p *pullPlayer) collect(events []trigger.Event, rows []trigger.Effect) *pullHistory {
	first := slices.IndexFunc(events, func(e trigger.Event) bool { return e.After != nil && strings.HasSuffix(e.After.Title, p.title) })
	require.GreaterOrEqual(p.t, first, 0, "%q has no card: %s", p.title, p.Logs)
	h := &pullHistory{bounds: p.bounds, acts: p.acts, card: p.storedCard(events[first].CardID), firings: map[string][]time.Duration{}}
	h.labels, h.closed = p.pull.shows()
	for _, a := range p.acts {
		h.note(a.at, a.by, a.verb, a.after)
	}
	for i := range events {
		if e := &events[i]; e.CardID == h.card.ID && e.After != nil {
			h.note(p.timeOf(e.At), "   ", e.Kind, e.Actor.ID, e.After.ColumnID, e.After.Labels, e.After.PullRequest)
		}
	}
	for i := range rows {
		row := &rows[i]
		if row.CardID != h.card.ID {
			continue
		}
		name, at := tracker.NameOf(row.SubscriptionID), p.timeOf(row.UpdatedAt)
		h.note(at, "       ", name, row.State, row.Outcome, row.Reason, row.Errors)
		switch {
		case row.State != trigger.StateDone && row.State != trigger.StateWaiting:
			h.broken = append(h.broken, row.ID)
		case hasFired(row):
			h.firings[name] = append(h.firings[name], at)
		}
	}
	return h
}

// pullBeside returns a pull request that is still to be opened in the repository of an issue.
func pullBeside(other issue, title string) forgePull {
	if i, ok := other.(*giteaIssue); ok {
		return &giteaPull{t: i.t, repo: i.Repo, title: title}
	}
	i := other.(*gitHubIssue)
	return &gitHubPull{gh: i.gh, repo: i.Repo, title: title}
}

type gitHubPull struct {
	*githubtest.Issue
	gh    *githubtest.GitHub
	repo  *githubtest.Repo
	title string
}

func (p *gitHubPull) shows() ([]string, bool) { return p.Labels(), p.Closed() }

func (p *gitHubPull) request(a pullAct) {
	defer p.gh.Wait()
	switch a.verb {
	case opens, opensDraft, predates:
		p.Issue = p.repo.OpenPull(a.by, githubtest.IssueSpec{Title: p.title, Files: a.after.paths, Draft: a.after.draft})
	case pushesCode, pushesDocs:
		p.PushFiles(a.by, a.after.paths...)
	case forcePushesCode, forcePushesDocs:
		p.ForcePush(a.by, a.after.paths...)
	case togglesDraft:
		p.SetDraft(a.by, a.after.draft)
	case retargets:
		p.Retarget(a.by, a.after.base)
	case approves:
		p.Review(a.by, "approved", "")
	case requestsChanges:
		p.Review(a.by, "changes_requested", "Add a test.")
	case reviews:
		p.Review(a.by, "commented", "", githubtest.Inline{Path: a.after.paths[0], Line: 1, Text: "Why?"})
	case merges:
		p.Merge(a.by)
	case togglesClosed:
		if a.after.closed {
			p.Close(a.by)
		} else {
			p.Reopen(a.by)
		}
	}
}

type giteaPull struct {
	*giteatest.Pull
	t     *testing.T
	repo  *giteatest.Repo
	title string
}

func (p *giteaPull) shows() ([]string, bool) {
	state := p.State(p.t)
	return state.Labels, state.Closed
}

// request makes a force-push as a commit that replaces all files, because Gitea's API can't rewrite a branch.
func (p *giteaPull) request(a pullAct) {
	title := p.title
	if a.after.draft {
		title = "WIP: " + title
	}
	switch a.verb {
	case opens, opensDraft, predates:
		p.Pull = p.repo.Propose(p.t, giteatest.Proposal{By: a.by, Title: title, Paths: a.after.paths})
	case pushesCode, pushesDocs, forcePushesCode, forcePushesDocs:
		p.Push(p.t, a.after.paths...)
	case togglesDraft:
		p.Edit(p.t, a.by, object{"title": title})
	case retargets:
		p.Retarget(p.t, a.after.base)
	case approves:
		p.Review(p.t, a.by, giteatest.Approved, "")
	case requestsChanges:
		p.Review(p.t, a.by, giteatest.RequestChanges, "Add a test.")
	case reviews:
		p.Review(p.t, a.by, giteatest.Commented, "", "Why?")
	case merges:
		p.Merge(p.t, a.by)
	case togglesClosed:
		if a.after.closed {
			p.Edit(p.t, a.by, object{"state": "closed"})
		} else {
			p.Edit(p.t, a.by, object{"state": "open"})
		}
	}
}
