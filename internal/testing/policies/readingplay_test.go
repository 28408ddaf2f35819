package policies

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/triggerd/triggerd/internal/base/listener"
	"github.com/triggerd/triggerd/internal/testing/pipenet"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/server"
)

// reading is when triggerd learns of a tale's steps.
type reading string

const (
	afterEachStep reading = "after each step"
	onceAtTheEnd  reading = "once at the end"
	byWebhooks    reading = "by webhooks"
)

const firstComment = "Which version?"

// taleItem is the issue or pull request of a tale.
type taleItem struct {
	issue
	stage *stage
	pull  forgePull
	state pullState
}

// readVirtual plays tales in virtual time, lets a timer close the stale items, and returns how the items end.
func readVirtual(t *testing.T, tracker trackerKind, how reading, all []tale) (endings []facts) {
	t.Helper()
	const pause = 25 * time.Second
	settle := time.Minute + time.Duration(len(all))*3*time.Second // writes are paced
	synctest.Test(t, func(t *testing.T) {
		s, replica := startTurnStage(t, tracker, how)
		items := s.openItems(all)
		time.Sleep(settle)
		if tracker == linear {
			time.Sleep(2 * time.Minute)
		}
		if how == onceAtTheEnd {
			replica.Stop()
		}
		playTales(all, items, pause)
		if how == onceAtTheEnd {
			s.startVirtualReplica()
		}
		time.Sleep(settle)
		s.startClosing()
		time.Sleep(settle)
		for _, item := range items {
			endings = append(endings, item.read())
		}
	})
	return endings
}

// startTurnStage starts a stage with turnPolicy in virtual time.
func startTurnStage(t *testing.T, tracker trackerKind, how reading) (*stage, *server.Server) {
	t.Helper()
	s := newStage(t, scene{policy: turnPolicy, tracker: tracker, feed: polls})
	if how == byWebhooks {
		s.feed = webhooks
	}
	s.URL = virtualURL
	s.useStandIn()
	replica := s.startVirtualReplica()
	t.Cleanup(s.courier.sending.Wait)
	s.connectForTales()
	return s, replica
}

func (s *stage) startVirtualReplica() *server.Server {
	socket, transport := pipenet.Listen(s.t)
	transport.IdleConnTimeout = time.Minute
	s.Client.Transport = transport
	return s.startReplica(listener.With(s.t.Context(), socket))
}

func (s *stage) configureForTales() {
	if s.tracker != github {
		s.site.connection += ", bot_accounts: [" + otherBot + "]"
	}
	if s.tracker != linear {
		s.site.connection += ", pull_requests: true, writes: {close_pull_requests: on}"
	}
}

func (s *stage) connectForTales() {
	s.configureForTales()
	s.createTokens(s.t.Context())
	s.apply(board)
	s.connect()
	s.savePolicy()
}

func (s *stage) openItems(all []tale) (items []*taleItem) {
	bystander := s.site.open(mona, "An issue")
	for n, tale := range all {
		item, title := &taleItem{stage: s}, fmt.Sprintf("Item %d.", n)
		if tale.onPull {
			item.pull = pullBeside(bystander, title)
			item.request(step{by: outsider, does: opens})
		}
		switch p := item.pull.(type) {
		case *giteaPull:
			item.issue = &giteaIssue{p.Issue, s.t, bystander.(*giteaIssue).labelIDs}
		case *gitHubPull:
			item.issue = &gitHubIssue{p.Issue, p.gh}
		default:
			item.issue = s.site.open(outsider, title)
		}
		item.change(mona, piece{verb: comments}, firstComment)
		items = append(items, item)
	}
	return items
}

// playTales plays the first step of each tale, then the second, and so on.
func playTales(all []tale, items []*taleItem, pause time.Duration) {
	longest := 0
	for _, tale := range all {
		longest = max(longest, len(tale.steps))
	}
	for n := range longest {
		for i, tale := range all {
			if n < len(tale.steps) {
				items[i].do(tale.steps[n])
			}
		}
		time.Sleep(pause)
	}
}

func (i *taleItem) do(s step) {
	if s.by == otherBot && i.stage.tracker == github {
		s.by += "[bot]"
	}
	switch {
	case s.does == editsComment:
		i.editComment(s.by)
	case s.does == setsMilestone:
		i.setMilestone(s.by)
	case s.does == locksItem, s.does == unlocksItem:
		i.setLock(s.by, s.does == locksItem)
	case strings.HasPrefix(s.does, records):
		i.record(s.by, strings.TrimPrefix(s.does, records))
	case s.does[0] == '/':
		i.change(s.by, piece{verb: comments}, s.does)
	case s.does[0] == '+', s.does[0] == '-', s.does == comments, s.does == retitles:
		i.change(s.by, piecesOf(s.does)[0], "Still there.")
	default:
		i.request(s)
	}
}

func (i *taleItem) request(s step) {
	i.stage.edits++
	i.state = i.state.with(s.does, i.stage.edits)
	i.pull.request(pullAct{by: s.by, verb: s.does, after: i.state})
}

func (i *taleItem) editComment(by string) {
	const text = "Which version, and which system?"
	switch on := i.issue.(type) {
	case *giteaIssue:
		on.EditComment(on.t, by, firstComment, text)
	case *gitHubIssue:
		on.EditComment(by, on.CommentWith(firstComment), text)
		on.gh.Wait()
	case *linearIssue:
		on.EditComment(by, firstComment, text)
		on.server.flush()
	}
}

func (i *taleItem) record(by, kind string) {
	switch on := i.issue.(type) {
	case *giteaIssue:
		on.Record(on.t, by, kind)
	case *gitHubIssue:
		on.Record(by, kind)
	case *linearIssue:
		on.UpdateAs(by, object{kind: 1})
		on.server.flush()
	}
}

func (i *taleItem) setMilestone(by string) {
	switch on := i.issue.(type) {
	case *giteaIssue:
		on.SetMilestone(on.t, by, "Next")
	case *gitHubIssue:
		on.SetMilestone(by, "Next")
		on.gh.Wait()
	}
}

func (i *taleItem) setLock(by string, locked bool) {
	switch on := i.issue.(type) {
	case *giteaIssue:
		on.SetLock(on.t, by, locked)
	case *gitHubIssue:
		on.SetLock(by, locked)
		on.gh.Wait()
	}
}

// startClosing saves closeStale. The items that have been idle for its time don't wait for the grace period.
func (s *stage) startClosing() {
	s.t.Helper()
	s.apply(closeStale)
	time.Sleep(10 * time.Second) // as long as any other item may have to wait
	servertest.SkipSaveGrace(s.t, s.Mem, tenant)
}
