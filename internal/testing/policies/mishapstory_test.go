package policies

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// drill is a scene with mishaps. Its times count from the saving of the policy.
type drill struct {
	tracker trackerKind
	feed    feed
	rules   staleRules
	// archives adds rules that move finished cards to a further terminal column.
	archives  bool
	plots     []plot
	incidents []incident
}

// plot is what people do to an outsider's issue. The issue is imported, unless the first act opens it.
type plot struct {
	// label, if set, is on the issue at its import.
	label string
	acts  []act
}

// act is a step at a fixed time. Comments are the author's, and a member does everything else.
type act struct {
	at   time.Duration
	does string
}

// archivesCard moves the issue's card to the archive, if the card is finished.
const archivesCard = "archive the card"

// incident is a mishap of the tracker, the token or the server.
type incident struct {
	kind      incidentKind
	at, lasts time.Duration
	// requests is the length of briefNotFound.
	requests int
}

type incidentKind string

const (
	tokenRejected  incidentKind = "the token is rejected"
	writesRejected incidentKind = "the token may not write"
	requestsFail   incidentKind = "all requests get 502"
	listsFail      incidentKind = "lists of issues get 502"
	allNotFound    incidentKind = "all requests get 404"
	// briefNotFound ends between two requests that belong together.
	briefNotFound   incidentKind = "requests get 404 from the next write on"
	issueUnreadable incidentKind = "the first issue can't be read"
	issueNotFound   incidentKind = "the first issue gets 404"
	pinnedRenamed   incidentKind = "the label pinned is renamed"
	bugRenamed      incidentKind = "the label bug is renamed"
	serverDown      incidentKind = "the server is down"
)

var incidentKinds = []incidentKind{
	tokenRejected, writesRejected, requestsFail, listsFail, allNotFound, briefNotFound, issueUnreadable, issueNotFound,
	pinnedRenamed, bugRenamed, serverDown,
}

// renamedLabels has the label that each kind renames. Such an incident ends with the hourly comparison.
var renamedLabels = map[incidentKind]string{pinnedRenamed: "pinned", bugRenamed: "bug"}

func newNameOf(label string) string { return "formerly " + label }

func (d drill) has(kind incidentKind) bool {
	return slices.ContainsFunc(d.incidents, func(i incident) bool { return i.kind == kind })
}

var drillSettings = []drill{
	{tracker: gitea, feed: polls},
	{tracker: github, feed: webhooks},
	{tracker: linear, feed: polls},
	{tracker: gitea, feed: webhooks},
	{tracker: github, feed: polls},
	{tracker: linear, feed: webhooks},
}

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func upTo(r *rand.Rand, limit time.Duration) time.Duration {
	return time.Duration(r.Int64N(int64(limit))).Truncate(10 * time.Millisecond)
}

// drillOf generates a drill. Consecutive seeds go through all kinds of first incidents in all settings, because
// their numbers have no common divisor.
func drillOf(seed int) drill {
	r := rand.New(rand.NewPCG(uint64(seed), 0))
	d := drillSettings[seed%len(drillSettings)]
	d.rules = pick(r, twoTimers, twoTimers, sweepAndTimer, twoSweeps)
	d.archives = r.IntN(3) == 0
	d.incidents = []incident{randomIncident(r, incidentKinds[seed%len(incidentKinds)])}
	for range r.IntN(3) {
		if kind := pick(r, incidentKinds...); !d.has(kind) {
			d.incidents = append(d.incidents, randomIncident(r, kind))
		}
	}
	for range 5 {
		d.plots = append(d.plots, randomPlot(r, pick(r, d.incidents...)))
	}
	d.plots = append(d.plots, plot{label: "pinned"}, plot{label: "bug"})
	if r.IntN(8) == 0 { // enough quiet issues for rejected writes to count as an outage
		d.plots = append(d.plots, make([]plot, 10)...)
	}
	return d
}

// randomIncident begins early, shortly before the warning, or between the warning and the close.
func randomIncident(r *rand.Rand, kind incidentKind) incident {
	i := incident{kind: kind}
	i.at = pick(r, 0, warnAfter-30*time.Second, warnAfter+20*time.Second) + upTo(r, 30*time.Second)
	i.lasts = pick(r, 6*time.Second, 45*time.Second, 70*time.Second, 150*time.Second, 5*time.Minute)
	if kind == briefNotFound {
		i.lasts = 5 * time.Minute
		i.requests = 1 + r.IntN(4)
	}
	return i
}

// outlines are plots without times.
var outlines = []struct {
	label string
	does  []string
}{
	{does: []string{opens}},
	{does: []string{comments}},
	{label: "bug", does: []string{comments, comments}},
	{label: "pinned", does: []string{comments}},
	{does: []string{"+pinned"}},
	{does: []string{"+confirmed", "+closed"}},
	{does: []string{"+closed", archivesCard}},
	{does: []string{"+closed", archivesCard, "-closed"}},
	{does: []string{"+approved", "+closed"}},
	{does: []string{"+closed", "+approved"}},
	{label: "needs info", does: []string{comments, "-needs info, +waiting"}},
}

// randomPlot begins during an incident, or up to ten seconds before or after it.
func randomPlot(r *rand.Rand, during incident) plot {
	outline := pick(r, outlines...)
	p := plot{label: outline.label}
	at := max(during.at-10*time.Second, 0) + upTo(r, min(during.lasts, warnAfter)+20*time.Second)
	for _, does := range outline.does {
		p.acts = append(p.acts, act{at, does})
		at += pick(r, 1100*time.Millisecond, 3*time.Second, 12*time.Second, 80*time.Second)
	}
	return p
}

// simpler returns the drills that lack something, with the boldest cuts first.
func (d drill) simpler() (all []drill) {
	add := func(change func(*drill)) {
		next := d
		next.plots = slices.Clone(d.plots)
		next.incidents = slices.Clone(d.incidents)
		change(&next)
		all = append(all, next)
	}
	if len(d.plots) > 1 {
		for i := range d.plots {
			add(func(next *drill) { next.plots = next.plots[i : i+1] })
		}
		for i := range d.plots {
			add(func(next *drill) { next.plots = slices.Delete(next.plots, i, i+1) })
		}
	}
	for i := range d.incidents {
		add(func(next *drill) { next.incidents = slices.Delete(next.incidents, i, i+1) })
	}
	if d.archives {
		add(func(next *drill) { next.archives = false })
	}
	for i, p := range d.plots {
		if len(p.acts) > 0 {
			add(func(next *drill) { next.plots[i].acts = p.acts[:len(p.acts)-1] })
		}
	}
	return all
}

func (d drill) name() string { return fmt.Sprintf("%s with %s", d.tracker, d.feed) }

func (d drill) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s, %s, archiving rules: %t", d.name(), d.rules, d.archives)
	for _, i := range d.incidents {
		fmt.Fprintf(&text, "\n  at %s, for %s: %s", i.at, i.lasts, i.kind)
		if i.requests > 0 {
			fmt.Fprintf(&text, " (%d requests)", i.requests)
		}
	}
	for n, p := range d.plots {
		fmt.Fprintf(&text, "\n  issue %d [%s]", n, p.label)
		for _, a := range p.acts {
			fmt.Fprintf(&text, "; at %s: %s", a.at, a.does)
		}
	}
	return text.String()
}
