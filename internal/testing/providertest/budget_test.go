package providertest

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/convert"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/server/apply"
)

// guideWorkflow has the steps of docs/switch-from-actions.md.
const guideWorkflow = `
on: {schedule: [{cron: "0 3 * * *"}]}
jobs:
  tidy:
    steps:
      - uses: actions/stale@v9
        with: {stale-issue-message: "Is this still relevant?", exempt-issue-labels: pinned}
      - uses: dessant/lock-threads@v5
        with: {process-only: issues, issue-inactive-days: 30}
`

const guideLabeler = `docs: [{changed-files: [{any-glob-to-any-file: "**/*.md"}]}]`

// repoSize describes a repository: its open items, and its events in an hour.
type repoSize struct{ issues, pulls, events int }

type activeRepo struct {
	*githubtest.Repo
	issues, pulls []*githubtest.Issue
}

// organization has repositories that are connected as in the guide, and share its converted triggers.
type organization struct {
	*pullWorld
	gh     *githubtest.GitHub
	random *rand.Rand
	// hour has a repository for each event of an hour.
	hour   []*activeRepo
	events int
	// unlabeled says since when new pull requests await their label, and labelWaits how long others did.
	unlabeled  map[*githubtest.Issue]time.Time
	labelWaits []time.Duration
}

func gitHubPullWorld(t *testing.T) (*pullWorld, *githubtest.GitHub) {
	t.Helper()
	w := newVirtualWorld(t, gitHubStandIn, byPolls)
	w.Spec.Blockers = new(false)
	gh, ok := w.transport.(*githubtest.GitHub)
	require.True(t, ok)
	return pullWorldOf(w), gh
}

func newOrganization(t *testing.T, sizes ...repoSize) *organization {
	t.Helper()
	o := &organization{random: rand.New(rand.NewPCG(1, 2)), unlabeled: make(map[*githubtest.Issue]time.Time)}
	o.pullWorld, o.gh = gitHubPullWorld(t)
	next := o.transport
	o.transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		time.Sleep(400 * time.Millisecond)
		return next.RoundTrip(r)
	})
	o.Spec.Repositories = nil
	for n, size := range sizes {
		o.addRepo(fmt.Sprint("octo/r", n), size)
	}
	time.Sleep(10 * time.Minute)
	o.startReplica()
	o.applyGuide()
	o.awaitImport()
	return o
}

// awaitImport lets the first repository get an event every 12 seconds until the import has ended. Each second one is a
// new pull request.
func (o *organization) awaitImport() {
	r := o.hour[0]
	for second := 1; o.polledAt().IsZero(); second++ {
		require.Less(o.t, second, 600, "the import")
		time.Sleep(time.Second)
		switch second % 24 {
		case 6:
			o.openPull(r, "newcomer")
		case 18:
			o.act(r)
		}
		o.checkLabels()
	}
	requests, points := o.gh.Used()
	imported := o.follow().Import
	o.t.Logf("import: %d requests and %d points in %s; labels took %s", requests, points, imported.EndedAt.Sub(imported.BeganAt), o.labelWaits)
}

func (o *organization) openPull(r *activeRepo, author string) {
	o.unlabeled[r.OpenPull(author, githubtest.IssueSpec{Files: []string{"README.md"}})] = time.Now()
}

// addRepo adds a repository in which each tenth issue is stale, and each pull request has a bot's review.
func (o *organization) addRepo(name string, size repoSize) {
	r := &activeRepo{Repo: o.gh.Repo(name)}
	r.issues = r.Fill(size.issues, func(n int) githubtest.IssueSpec {
		spec := githubtest.IssueSpec{UpdatedAt: time.Now().Add(-time.Duration(n) * time.Minute)}
		if n%10 == 0 {
			spec.Labels = []string{"Stale"}
		}
		return spec
	})
	for range size.pulls {
		r.pulls = append(r.pulls, r.OpenPull(writer, githubtest.IssueSpec{}))
		time.Sleep(time.Second)
	}
	o.hour = append(o.hour, slices.Repeat([]*activeRepo{r}, size.events)...)
	o.Spec.Repositories = append(o.Spec.Repositories, name)
}

func (o *organization) applyGuide() {
	files := []convert.File{{Path: "tidy.yml", Data: []byte(guideWorkflow)}, {Path: "labeler.yml", Data: []byte(guideLabeler)}}
	text, err := convert.Files(convert.Target{Board: boardID, Repositories: o.Spec.Repositories, Closed: "done"}, files, nil).YAML()
	require.NoError(o.t, err)
	file, err := apply.Parse("housekeeping.yaml", []byte(text))
	require.NoError(o.t, err)
	result, err := apply.Apply(o.t.Context(), file, apply.Params{Store: o.Mem, Sealer: o.Sealer, Clock: o.Mem, Tenant: tenantID})
	require.NoError(o.t, err)
	require.Len(o.t, result.Changes, 1+8, "the tenant, and as many triggers as one repository needs")
}

// act makes the next of ten events: four comments, two reviews, a push, a label, a new issue and a new pull request.
func (o *organization) act(r *activeRepo) {
	issue, pull := r.issues[o.random.IntN(len(r.issues))], r.pulls[o.random.IntN(len(r.pulls))]
	person := fmt.Sprint("person", o.random.IntN(100))
	o.events++
	switch o.events % 10 {
	case 0, 3, 6:
		issue.Comment(person, "Still broken.")
	case 1:
		o.openPull(r, person)
	case 2, 7:
		pull.Review(person, "commented", "Read.")
	case 4:
		pull.ForcePush(writer, "app.txt", "README.md")
	case 5:
		issue.Label(person, "seen")
	case 8:
		pull.Comment(person, "Any news?")
	case 9:
		r.Open(person, githubtest.IssueSpec{})
	}
}

// run spreads events evenly over a time, and returns their cost for an hour.
func (o *organization) run(name string, d time.Duration) (requests, points int) {
	requestsBefore, pointsBefore := o.gh.Used()
	o.random.Shuffle(len(o.hour), func(i, j int) { o.hour[i], o.hour[j] = o.hour[j], o.hour[i] })
	gap := time.Hour / time.Duration(len(o.hour))
	done := 0
	for began := time.Now(); time.Since(began) < d; time.Sleep(time.Second) {
		if done < len(o.hour) && time.Since(began) >= time.Duration(done)*gap {
			o.act(o.hour[done])
			done++
		}
		o.checkLabels()
	}
	requests, points = o.gh.Used()
	requests = (requests - requestsBefore) * int(time.Hour/d)
	points = (points - pointsBefore) * int(time.Hour/d)
	require.NotEmpty(o.t, o.labelWaits)
	o.t.Logf("%s: %d requests and %d points an hour; the slowest of %d labels took %s", name, requests, points, len(o.labelWaits), slices.Max(o.labelWaits))
	o.labelWaits = nil
	require.Empty(o.t, o.follow().Problem)
	require.Zero(o.t, o.gh.Refused())
	return requests, points
}

func (o *organization) checkLabels() {
	for pull, opened := range o.unlabeled {
		require.LessOrEqual(o.t, time.Since(opened), time.Minute, "the label of %s", pull.URL())
		if slices.Contains(pull.Labels(), "docs") {
			o.labelWaits = append(o.labelWaits, time.Since(opened))
			delete(o.unlabeled, pull)
		}
	}
}

func TestABusyRepositoryUsesAQuarterOfTheLimits(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		requests, points := newOrganization(t, repoSize{issues: 40, pulls: 40, events: 300}).run("after apply", 10*time.Minute)
		assert.LessOrEqual(t, requests, 1250)
		assert.LessOrEqual(t, points, 1250)
	})
}
