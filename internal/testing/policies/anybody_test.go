package policies

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/npm"
	"github.com/triggerd/triggerd/internal/testing/tier"
)

// onEachReading runs a test in virtual time on each tracker, with polls and with webhooks.
func onEachReading(t *testing.T, trackers []trackerKind, test func(*testing.T, *stage)) {
	t.Helper()
	tier.Slow(t)
	npm.Require(t)
	for _, tracker := range trackers {
		for _, how := range []reading{afterEachStep, byWebhooks} {
			t.Run(fmt.Sprint(tracker, " ", how), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					s, _ := startTurnStage(t, tracker, how)
					test(t, s)
				})
			})
		}
	}
}

// openAs opens an issue, on which a commenter has written firstComment.
func (s *stage) openAs(author, commenter string) *taleItem {
	login := func(name string) string {
		if name == otherBot && s.tracker == github {
			return name + "[bot]"
		}
		return name
	}
	item := &taleItem{stage: s, issue: s.site.open(login(author), "An issue")}
	item.change(login(commenter), piece{verb: comments}, firstComment)
	return item
}

const activityWatchers = `
bots:
  - {name: log, url: "https://log.example.com", secret: {env: SECRET}}
triggers:
  - {name: active, on: {board: team, cards: all, kinds: [card.activity]}, outsiders: allow, bot: log}
  - {name: trusted, on: {board: team, cards: all, kinds: [card.activity]}, outsiders: ignore, do: {add_labels: [high]}}
`

func TestW17_AStrangersEntryIsMinorActivity(t *testing.T) {
	t.Parallel()
	onEachReading(t, []trackerKind{gitea, github}, func(t *testing.T, s *stage) {
		edited, reviewed := s.openAs(mona, outsider), &taleItem{stage: s}
		var review func()
		edit := step{by: outsider, does: editsComment}
		switch on := edited.issue.(type) {
		case *giteaIssue:
			edit = step{by: outsider, does: records + "start_tracking"} // the stand-in lets no outsider edit
			pull := on.Repo.OpenPull(t, mona, "A fix", "")
			reviewed.issue = &giteaIssue{pull, t, on.labelIDs}
			review = func() { pull.Review(t, outsider, "REQUEST_CHANGES", "No.") }
		case *gitHubIssue:
			pull := on.Repo.OpenPull(mona, githubtest.IssueSpec{Title: "A fix"})
			reviewed.issue = &gitHubIssue{pull, on.gh}
			review = func() { pull.Review(outsider, "CHANGES_REQUESTED", "No.") }
		}
		time.Sleep(time.Minute)
		edited.do(step{by: otherBot, does: warns})
		reviewed.do(step{by: otherBot, does: warns})
		time.Sleep(time.Minute)
		s.apply(activityWatchers)

		edited.do(edit)
		review()
		time.Sleep(7 * time.Minute) // not each entry has a webhook

		assert.Empty(t, edited.read())
		assert.Equal(t, facts{"attention": true}, reviewed.read())
		assert.Equal(t, 2, s.rowCounts()["clear"])
		assert.Zero(t, s.rowCounts()["active"])
	})
}

func TestW17_ABotsEntryOnItsOwnIssueIsMinorActivity(t *testing.T) {
	t.Parallel()
	for _, missed := range []bool{false, true} {
		t.Run(fmt.Sprint("missed ", missed), func(t *testing.T) {
			t.Parallel()
			onEachReading(t, trackersWithHistory, func(t *testing.T, s *stage) { playBotAuthor(t, s, missed) })
		})
	}
}

// playBotAuthor lets a bot warn its own issues. If the answers are missed, only the check before closing finds them.
func playBotAuthor(t *testing.T, s *stage, missed bool) {
	t.Helper()
	answered := map[string]*taleItem{}
	silent, ofPerson := s.openAs(otherBot, otherBot), s.openAs(mona, mona)
	all := []*taleItem{silent, ofPerson}
	for _, does := range []string{comments, editsComment, "+bug"} {
		answered[does] = s.openAs(otherBot, otherBot)
		all = append(all, answered[does])
	}
	time.Sleep(4 * time.Minute)
	s.apply(activityWatchers)
	for _, item := range all {
		item.do(step{by: otherBot, does: comments})
		time.Sleep(5 * time.Second)
		item.do(step{by: otherBot, does: warns})
		time.Sleep(time.Second)
		item.do(step{by: otherBot, does: "+low"})
	}
	time.Sleep(2 * time.Minute)
	if missed {
		s.call(mona, http.MethodPost, "subscriptions/clear/disable", object{})
	}
	for does, item := range answered {
		item.do(step{by: otherBot, does: does})
	}
	ofPerson.do(step{by: mona, does: editsComment})
	time.Sleep(2 * time.Minute)
	assert.Equal(t, missed, answered[comments].read()["stale"])
	assert.Equal(t, missed, answered["+bug"].read()["stale"])
	assert.Equal(t, ofPerson.read()["stale"], answered[editsComment].read()["stale"], "not each poll finds an edit")
	s.call(mona, http.MethodPost, "subscriptions/clear/enable", object{})
	s.startClosing()
	time.Sleep(2 * time.Minute)
	for does, item := range answered {
		assert.False(t, item.read()[closed], does)
	}
	assert.True(t, silent.read()[closed], "the warning's own edit is no answer")
	assert.Zero(t, s.rowCounts()["active"])
}
