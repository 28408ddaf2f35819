package githubtest

import (
	"cmp"
	"slices"
	"time"
)

// StatusChanged is the kind of history entry for a move on a project.
const StatusChanged = "ProjectV2ItemStatusChangedEvent"

// OmitFromHistory leaves entries of these kinds, such as LabeledEvent, out of the issues' histories from
// now on. Without kinds, all are written again.
func (gh *GitHub) OmitFromHistory(kinds ...string) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.omitted = kinds
}

// WithoutStatusEvents makes this an Enterprise Server before 3.20, whose schema lacks StatusChanged.
func (gh *GitHub) WithoutStatusEvents() {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.noStatusEvents = true
	gh.omitted = append(gh.omitted, StatusChanged)
}

// timelineCut says how many timelines of one query are complete, and counts those that have lost entries.
type timelineCut struct{ complete, cut int }

// CutTimelines sets how many timelines of one query are complete: ten by default. The others are empty, without an
// error or a next page, as users of github.com have reported.
func (gh *GitHub) CutTimelines(complete int) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.timelines.complete = complete
}

// TimelinesCut returns how many timelines have lost entries.
func (gh *GitHub) TimelinesCut() int {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	return gh.timelines.cut
}

func (c *call) cutTimeline(entries []*past) []*past {
	c.query.timelines++
	if len(entries) == 0 || c.query.timelines <= cmp.Or(c.gh.timelines.complete, 10) {
		return entries
	}
	c.gh.timelines.cut++
	return nil
}

// DelayHistory dates new history entries this much later than their change. They appear only then.
func (gh *GitHub) DelayHistory(d time.Duration) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.historyDelay = d
}

// DelayItems makes a project list an item only this long after it was added. Its issue shows it at once.
func (gh *GitHub) DelayItems(d time.Duration) {
	gh.mu.Lock()
	defer gh.mu.Unlock()
	gh.itemDelay = d
}

// remember adds to the history.
func (i *Issue) remember(p *past) {
	gh := i.Repo.gh
	if slices.Contains(gh.omitted, p.kind) {
		return
	}
	p.issue = i
	p.at = gh.now().Add(gh.historyDelay)
	p.late = gh.historyDelay > 0
	p.nodeID = gh.nodeID("EV", p, i.Repo.ID, gh.newID())
	i.history = append(i.history, p)
}

// OpenFromForm opens an issue whose form sets labels and assignees, in the name of an author who needs no
// role for that. The issue has them at once. Their own webhooks and history entries follow when the test
// calls finish, with the time of that call. Open does both at the same time.
func (r *Repo) OpenFromForm(by string, spec IssueSpec) (issue *Issue, finish func()) {
	r.gh.mu.Lock()
	defer r.gh.mu.Unlock()
	issue = r.add(r.gh.account(by), spec, false)
	issue.emit(issue.author, "opened", nil)
	labels, assignees := issue.labels, issue.assignees
	return issue, func() {
		issue.locked(by, func(*account) {
			issue.touch()
			issue.announce(labels, assignees)
		})
	}
}

// TimelineEvents returns the types that GitHub's schema has for the events of an issue or a pull request.
func TimelineEvents(ofPull bool) []string {
	union := "IssueTimelineItems"
	if ofPull {
		union = "PullRequestTimelineItems"
	}
	schema := graphQLSchema()
	return slices.DeleteFunc(slices.Clone(schema.Types[union].Types), func(kind string) bool {
		return schema.Types[kind].Fields.ForName("actor") == nil
	})
}

// Record adds one of TimelineEvents to the history, and updates the issue. It changes no field, and sends no webhook.
func (i *Issue) Record(by, kind string) {
	i.locked(by, func(by *account) {
		i.touch()
		i.remember(&past{kind: kind, by: by})
	})
}
