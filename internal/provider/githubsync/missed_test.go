package githubsync

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// later lets time pass, and does something on GitHub whose webhook is lost.
func (s *story) later(by, action, value string) {
	s.now = s.now.Add(10 * time.Second)
	require.True(s.t, s.onGitHub(people[by], action, value))
}

// tells returns who did what, as the events say.
func (s *story) tells() (out []string) {
	for _, e := range s.events {
		what := e.Actor.ID + " " + string(e.Kind)
		if e.Kind == tracker.KindMoved {
			what += " " + e.FromColumn + " → " + e.ToColumn
		}
		if len(e.Added) > 0 {
			what += " +" + strings.Join(e.Added, " +")
		}
		if len(e.Removed) > 0 {
			what += " −" + strings.Join(e.Removed, " −")
		}
		out = append(out, what)
	}
	s.events = nil
	return out
}

func found(s *story, since time.Time) *Found {
	issue := s.issue
	return &Found{Repository: githubapi.Repository{ID: 1, FullName: "o/r", HTMLURL: "https://github.com/o/r"}, Issue: &issue, At: s.now, Since: since}
}

func TestImportFiresNothing(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.later("mona", actionLabeled, "bug")
	require.NoError(t, s.apply("import", Import(mapping, found(s, now))))
	require.Equal(t, []string{"import card.imported"}, s.tells())
	require.Equal(t, []string{"bug"}, s.card.Labels)
	require.Equal(t, found(s, now).CardID("acme"), s.onTheWay[0].d.CardID("acme"))

	again := s.card
	s.issue.Title = "T2"
	require.NoError(t, s.apply("import", Import(mapping, found(s, now))))
	require.Same(t, again, s.card, "there is a card")

	// The label was set after the hook was connected, so its own delivery still counts, once.
	s.deliver(s.onTheWay[0])
	s.deliver(s.onTheWay[0])
	require.Equal(t, []string{"mona card.labeled +bug"}, s.tells())
}

func TestImportedLabelsAreToldByTheHistory(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.later("mona", actionLabeled, "docs")
	s.looked = s.now.Add(5 * time.Second) // when the hook was connected
	s.later("mona", actionLabeled, "bug")
	require.NoError(t, s.apply("import", Import(mapping, found(s, now))))
	s.tells()
	s.look()
	s.look()
	require.Equal(t, []string{"mona card.labeled +bug"}, s.tells())
}

func TestMissedSaysWhoDidIt(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.later("mona", actionLabeled, "bug")
	s.later("hubot", actionLabeled, "docs")
	s.later("mona", actionStatus, "s2")
	s.look()
	require.Equal(t, []string{"mona card.labeled +bug", "hubot card.labeled +docs", "mona card.moved open → ready"}, s.tells())
	for _, d := range s.onTheWay { // late
		s.deliver(d)
	}
	s.look()
	require.Empty(t, s.tells())
}

func TestMissedTellsWhatStillHolds(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.later("mona", actionLabeled, "bug")
	s.later("mona", actionUnlabeled, "bug")
	s.later("mona", actionStatus, "s2")
	s.later("mona", actionStatus, "s3")
	s.look()
	require.Equal(t, []string{"mona card.moved open → doing"}, s.tells())
	require.Zero(t, s.forColumn, "it has not entered Ready")

	// A close keeps its place. The engine skips the launches that are for open issues.
	s = newStory(t, mapping, 1)
	s.look()
	s.tells()
	s.later("mona", actionLabeled, "bug")
	s.later("hubot", actionClosed, "")
	s.look()
	require.Equal(t, []string{"mona card.labeled +bug", "hubot card.moved open → done"}, s.tells())
}

// GitHub's history and its webhook have different times for a change.
func TestWhatADeliveryHasToldIsNotToldAgain(t *testing.T) {
	t.Parallel()
	for _, differ := range []time.Duration{-2 * time.Second, -time.Second, 0, time.Second, 2 * time.Second} {
		for _, lookFirst := range []bool{false, true} {
			s := onProject(t)
			s.later("mona", actionLabeled, "bug")
			s.later("mona", actionStatus, "s2")
			for i, d := range s.onTheWay {
				at := mirror.DeliveryTime(d.id)
				s.past[i].At = at.Truncate(time.Second).Add(differ)
			}
			if lookFirst {
				s.look()
			}
			for _, d := range s.onTheWay {
				s.deliver(d)
			}
			s.looked = now
			s.look()
			require.Equal(t, []string{"mona card.labeled +bug", "mona card.moved open → ready"}, s.tells(), "%d %v", differ, lookFirst)
		}
	}
}

func TestALabelThatWasSetAgainIsToldAnew(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.look()
	s.tells()
	s.later("mona", actionLabeled, "bug")
	s.deliver(s.onTheWay[0])
	s.look()
	s.later("mona", actionUnlabeled, "bug")
	s.later("hubot", actionLabeled, "bug")
	s.later("mona", actionLabeled, "docs")
	s.deliver(s.onTheWay[3]) // it shows the issue as it is, and nothing of the label
	s.look()
	require.Equal(t, []string{"mona card.labeled +bug", "mona card.labeled +docs", "hubot card.labeled +bug"}, s.tells())
}

// A label was set and taken off within a second. GitHub was asked, and then the first webhook comes.
func TestALateWebhookOfTheSecondThatALookHasSeen(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.look()
	s.onGitHub(people["mona"], actionLabeled, "bug")
	s.onGitHub(people["mona"], actionUnlabeled, "bug")
	s.now = s.now.Add(time.Minute)
	s.look()
	s.deliver(s.onTheWay[0])
	require.False(t, s.card.HasLabel("bug"))
}

func TestMissedWithoutACard(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.issue.CreatedAt, s.issue.UpdatedAt = now, now
	s.later("mona", actionLabeled, "bug")
	s.later("hubot", actionLabeled, "docs")
	s.look()
	require.Equal(t, []string{"mona card.created", "mona card.labeled +bug", "hubot card.labeled +docs"}, s.tells(), "a new issue")

	s = newStory(t, mapping, 1)
	s.issue.Labels = boundedList[Label]{{labelID("docs"), "docs"}}
	s.later("mona", actionLabeled, "bug")
	s.look()
	require.Equal(t, []string{"import card.imported", "mona card.labeled +bug"}, s.tells(), "an old issue, labelled since")

	s = newStory(t, mapping, 1)
	s.issue.Labels, s.issue.State = boundedList[Label]{{labelID("bug"), "bug"}}, stateClosed
	s.later("mona", actionReopened, "")
	s.look()
	require.Equal(t, []string{"mona card.moved done → open"}, s.tells(), "an old issue, reopened since")

	s = newStory(t, withProject(), 1)
	s.issue.State, s.item.StatusID, s.item.StatusAt = stateClosed, "s2", s.item.UpdatedAt
	s.later("mona", actionReopened, "")
	s.look()
	require.Equal(t, "ready", s.card.ColumnID, "an old issue on the project, reopened since")

	s = newStory(t, mapping, 1)
	s.issue.State = stateClosed
	require.False(t, Behind(mapping, nil, found(s, now)), "it was closed long ago")
	s.issue.UpdatedAt = now
	require.True(t, Behind(mapping, nil, found(s, now)), "something has happened since")
	s.m.OnlyExisting, s.issue.State = true, stateOpen
	require.False(t, Behind(s.m, nil, found(s, now)))
	missed, err := Missed(s.m, nil, found(s, now))
	require.NoError(t, err)
	require.Empty(t, missed)
}

// A hostile server's texts could keep a core busy for minutes.
func TestAnIssueThatFitsOnNoCardIsRefused(t *testing.T) {
	t.Parallel()
	for want, spoil := range map[string]func(*Found){
		"title":         func(f *Found) { f.Issue.Title = strings.Repeat("x", tracker.TitleMaxBytes+1) },
		"labels":        func(f *Found) { f.Issue.Labels = boundedList[Label]{{1, strings.Repeat("x", tracker.LabelMaxBytes+1)}} },
		"assignees":     func(f *Found) { f.Issue.Assignees = make(boundedList[User], tracker.AssigneesMax+1) },
		"external.repo": func(f *Found) { f.Repository.FullName = "octo/hello/git/refs/heads/main?" },
	} {
		s := newStory(t, mapping, 1)
		s.look()
		f := found(s, now)
		spoil(f)
		_, err := Missed(mapping, nil, f)
		var field *tracker.FieldError
		require.ErrorAs(t, err, &field)
		require.Equal(t, want, field.Field)
		_, _, err = Import(mapping, f)(nil, now)
		require.Equal(t, field, err)
		require.True(t, Behind(mapping, s.card, f), "Missed says why")
	}
}

// Each change of a long history costs little: only what still holds is reported.
func TestALongHistoryOfThingsThatAreOver(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.look()
	f := found(s, now)
	f.Issue.UpdatedAt = now.Add(time.Second)
	for i := range 1000 {
		f.History = append(f.History,
			githubapi.Past{Action: actionUnassigned, Value: "x", ValueID: int64(i + 1), At: now.Add(time.Second)},
			githubapi.Past{Action: actionUnlabeled, Value: strconv.Itoa(i), At: now.Add(time.Second)})
	}
	missed, err := Missed(mapping, s.card, f)
	require.NoError(t, err)
	require.Len(t, missed, 1)
}

func TestBehindComparesTheStatusAlone(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	item := s.item
	f := &Found{Item: &item, At: now, Since: now}
	require.False(t, Behind(s.m, s.card, f))
	item.StatusAt = item.StatusAt.Add(window.Skew)
	require.False(t, Behind(s.m, s.card, f), "GitHub's times for a change differ")
	item.StatusID = "s2"
	require.True(t, Behind(s.m, s.card, f))
	item.StatusID, item.StatusAt = "s1", now.Add(time.Minute)
	require.True(t, Behind(s.m, s.card, f), "it was elsewhere meanwhile")
	require.True(t, Behind(s.m, nil, f))
}

// Two changes of one second: the webhook of the latter is lost, and the history does not tell of texts.
func TestMissedMendsACardThatIsOneChangeBehind(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.look()
	s.tells()
	s.later("mona", actionLabeled, "bug")
	s.deliver(s.onTheWay[0])
	s.issue.Body = "written in the same second"
	s.now = s.now.Add(5 * time.Second)
	s.look()
	require.Equal(t, "written in the same second", s.card.Body)
}

// The history's time is too early, and a webhook of the same second shows the label that was taken off.
func TestALateSnapshotDoesNotBringALabelBack(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.later("mona", actionLabeled, "bug")
	s.look()
	s.now = s.now.Add(10 * time.Second)
	require.True(t, s.onGitHub(people["mona"], actionLabeled, "docs"))
	require.True(t, s.onGitHub(people["mona"], actionUnlabeled, "bug"))
	s.past[2].At = s.past[2].At.Truncate(10 * time.Second).Add(-2 * time.Second)
	s.now = s.now.Add(time.Second)
	s.look()
	s.deliver(s.onTheWay[1])
	require.Equal(t, []string{"docs"}, s.card.Labels, s.text())
}

// The label's removal follows a look at once, and the history dates the removal before the snapshot of that look.
func TestALookReportsALabelThatWasRemovedAndAddedAgain(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.look()
	change := func(second int, action, label string, dated int) {
		s.now = now.Add(time.Duration(second) * time.Second)
		require.True(t, s.onGitHub(people["mona"], action, label))
		s.past[len(s.past)-1].At = now.Add(time.Duration(dated) * time.Second)
	}
	change(7, actionLabeled, "bug", 7)
	change(15, actionLabeled, "docs", 15)
	s.look()
	require.Equal(t, 1, s.forLabel, s.text())

	change(16, actionUnlabeled, "bug", 14)
	change(26, actionLabeled, "bug", 26)
	s.look()
	require.Equal(t, 2, s.forLabel, s.text())

	change(28, actionUnlabeled, "docs", 28)
	s.look()
	require.Equal(t, 2, s.forLabel, "the next look finds the same entries\n%s", s.text())
}

// An issue is put on the project and moved on within a second, in which the latest look was made.
func TestMissedInTheSecondOfTheLatestLook(t *testing.T) {
	t.Parallel()
	s := newStory(t, withProject(), 1)
	s.look()
	s.tells()
	s.now = now.Add(14200 * time.Millisecond)
	require.True(t, s.onGitHub(people["mona"], actionStatus, "s1"))
	s.deliver(s.onTheWay[0])
	s.looked = now.Add(14400 * time.Millisecond)
	s.now = now.Add(14600 * time.Millisecond)
	require.True(t, s.onGitHub(people["mona"], actionStatus, "s2"))
	s.now = now.Add(20 * time.Second)
	s.look()
	require.Equal(t, []string{"mona card.moved open → ready"}, s.tells())
}

func TestMissedAnIssueThatIsOffTheProject(t *testing.T) {
	t.Parallel()
	s := onProject(t)
	s.deliver(moved("mona", "edited", "s1", "s2", 5))
	for after, column := range map[time.Duration]string{6 * time.Second: "ready", time.Minute: "open"} { // GitHub's clock may be behind
		f, card := found(s, now), s.card
		f.At, f.ItemAt = now.Add(after), now.Add(after)
		missed, err := Missed(s.m, card, f)
		require.NoError(t, err)
		for _, d := range missed {
			card, _, err = Merge(s.m, "", d)(card.Clone(), f.At)
			require.NoError(t, err)
		}
		require.Equal(t, column, card.ColumnID, "asked after %d s", after)
	}
}

func TestSinceNew(t *testing.T) {
	t.Parallel()
	created := now.Add(-window.NewFor)
	require.Equal(t, created, SinceNew(&Issue{CreatedAt: created}, now))
	require.Equal(t, now, SinceNew(&Issue{CreatedAt: created.Add(-time.Second)}, now), "of an old issue, only the delivery counts")
}

// Two webhooks of a new issue come at once. Both find no card, ask GitHub, and tell the same.
func TestANewIssueThatIsToldTwiceLaunchesOnce(t *testing.T) {
	t.Parallel()
	s := newStory(t, mapping, 1)
	s.issue.CreatedAt, s.issue.UpdatedAt = now, now
	s.issue.Labels = boundedList[Label]{{labelID("bug"), "bug"}}
	s.now = now.Add(5 * time.Second)
	f := found(s, now)
	mona := people["mona"]
	f.History = []githubapi.Past{{Action: actionLabeled, Value: "bug", By: githubapi.Account{ID: mona.ID, Login: mona.Login}, At: now}}
	missed, err := Missed(mapping, nil, f)
	require.NoError(t, err)
	for range 2 {
		for _, d := range missed {
			require.NoError(t, s.apply("found", Merge(mapping, "", d)))
		}
	}
	created := s.events[0]
	require.Equal(t, []string{"mona card.created"}, s.tells())
	require.Equal(t, []string{"bug"}, s.card.Labels)
	require.Equal(t, []tracker.Kind{tracker.KindLabeled}, created.Contains)
}
