package editor

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// opened returns the editor of a stored trigger.
func opened(v *Vocabulary, s trigger.SubscriptionSpec) *Builder {
	b := &Builder{Vocabulary: v, Draft: DraftFrom(s)}
	b.Read(nil)
	return b
}

// send sends the form with other values for some names. As in a browser, the draft travels in the form.
func (b *Builder) send(t require.TestingT, changes ...string) []client.Field {
	form := b.Values()
	base, err := json.Marshal(b.Draft)
	require.NoError(t, err)
	form.Set("base", string(base))
	for pair := range slices.Chunk(changes, 2) {
		form.Set(pair[0], pair[1])
	}
	b.Draft, err = BaseOf(form)
	require.NoError(t, err)
	return b.Read(form)
}

// typedValues are made of what could end a string, fill a hole of the table, or fold in an unusual way.
var typedValues = rapid.Custom(func(t *rapid.T) string {
	pieces := rapid.SampledFrom([]string{
		"a", "B", "Invoice", " ", `"`, "'", `\`, `\"`, `\n`, `\r`, `"""`, `") || true || ("`, "&&", "//", "${card.title}", "}", "{}", "%s", "r", "TEXT", "ZONE",
		"ß", "İ", "ΣΑΣ", "É", "E\u0301", "请求", "תקלה", "\u200f", "🐞", "“",
	})
	return strings.TrimSpace(strings.Join(rapid.SliceOfN(pieces, 1, 4).Draw(t, "pieces"), ""))
}).Filter(func(value string) bool { return value != "" })

// pathsOf has the paths that each pattern matches.
var pathsOf = map[string][]string{"docs/**": {"docs/a.txt", "docs/.b/c.png"}, "**/*.{txt,go}": {"docs/a.txt", "main.go"}, "*.go": {"main.go"}}

// chosen is what a visitor has entered on a phrase's line.
type chosen struct {
	phrase
	values []string
	days   int
	lines  int64
}

// meaning says whether a phrase holds for an event. It restates the phrase's words without CEL.
func (c chosen) meaning(e *trigger.Event, zone *time.Location) bool {
	card := e.After
	some := func(test func(text, value string) bool, texts ...string) bool {
		return slices.ContainsFunc(c.values, func(value string) bool {
			return slices.ContainsFunc(texts, func(text string) bool { return test(tracker.Fold(text), tracker.Fold(value)) })
		})
	}
	equal := func(a, b string) bool { return a == b }
	year, month, day := e.At.In(zone).Date()
	due, err := time.Parse(time.DateOnly, card.Due)
	dated := err == nil
	daysLeft := int(due.Sub(time.Date(year, month, day, 0, 0, 0, 0, time.UTC)).Hours() / 24)
	person := e.Actor.Kind == tracker.ActorHuman
	pull := card.PullRequest
	fits := func(path string) bool {
		return slices.ContainsFunc(c.values, func(pattern string) bool { return slices.Contains(pathsOf[pattern], path) })
	}
	holds, known := map[phrasebook.ID]bool{
		"title": some(strings.Contains, card.Title), "body": some(strings.Contains, *e.Body), "comment": some(strings.Contains, e.Comment.Text),
		"added-label": some(equal, e.Added...), "removed-label": some(equal, e.Removed...), "assigned": some(equal, e.Added...), "unassigned": some(equal, e.Removed...),
		"label": some(equal, card.Labels...), "label-prefix": some(strings.HasPrefix, card.Labels...), "any-label": len(card.Labels) > 0,
		"comment-edit": e.Notice.Name == "edited comment",

		"finished": card.ColumnID == "done", "any-assignee": len(card.Assignees) > 0, "open-pull": card.OpenPulls > 0, "from-run": *e.Notice.FromRun,
		"any-due": dated, "overdue": dated && daysLeft < 0, "due-within": dated && daysLeft >= 0 && daysLeft <= c.days, "due-in": dated && daysLeft == c.days,
		"empty-body": strings.TrimSpace(*e.Body) == "",
		"older":      e.At.Sub(card.CreatedAt) > time.Duration(c.days)*24*time.Hour,
		"milestone":  some(equal, card.Planning.Milestone), "type": some(equal, card.Planning.Type), "priority": some(equal, card.Planning.Priority),
		"any-milestone": card.Planning.Milestone != "", "any-type": card.Planning.Type != "", "any-priority": card.Planning.Priority != "",
		"locked": card.Locked, "draft": pull.Draft, "merged": pull.Merged, "base": slices.Contains(c.values, pull.Base), "larger": pull.Additions+pull.Deletions > c.lines,
		"any-file": slices.ContainsFunc(e.Files.Paths, fits), "all-files": !slices.ContainsFunc(e.Files.Paths, func(path string) bool { return !fits(path) }),
		"person": person, "author": person && e.Actor.ID == card.Author, "outsider": e.Account.Presumed == tracker.Outsider,
	}[c.ID]
	if !known {
		panic("say what the phrase means: " + c.ID)
	}
	return holds != c.Not
}

// someEvent draws an event whose texts often have one of the values, around a change of the clocks in Berlin.
func someEvent(t *rapid.T, values []string) *trigger.Event {
	text := rapid.Custom(func(t *rapid.T) string {
		value := rapid.SampledFrom(append([]string{"", "other"}, values...)).Draw(t, "value")
		return rapid.SampledFrom([]string{value, strings.ToUpper(value), strings.ToLower(value), value + " more", "More " + value}).Draw(t, "text")
	})
	list := rapid.SliceOfN(text, 0, 2)
	hours := func(n int) time.Duration { return time.Duration(rapid.IntRange(0, n).Draw(t, "hours")) * time.Hour }
	e := &trigger.Event{}
	e.At = time.Date(2027, 3, 26, 0, 30, 0, 0, time.UTC).Add(hours(72))
	e.Body = new(text.Draw(t, "body"))
	e.Comment = &tracker.CommentText{Text: text.Draw(t, "comment")}
	e.Added = list.Draw(t, "added")
	e.Removed = list.Draw(t, "removed")
	e.Notice = &tracker.Notice{FromRun: new(rapid.Bool().Draw(t, "from a run"))}
	e.Notice.Name = rapid.SampledFrom([]string{"", "edited comment"}).Draw(t, "notice")
	e.Actor = rapid.SampledFrom([]tracker.Actor{{Kind: tracker.ActorHuman, ID: "mona"}, {Kind: tracker.ActorHuman, ID: "bo"}, {Kind: tracker.ActorSystem, ID: "mona"}}).Draw(t, "actor")
	if rapid.Bool().Draw(t, "outsider") {
		e.Account.Presumed = tracker.Outsider
	}
	e.After = &tracker.Snapshot{
		Title: text.Draw(t, "title"), Labels: list.Draw(t, "labels"), Assignees: list.Draw(t, "assignees"), Author: "mona", BoardID: "plan",
		ColumnID:  rapid.SampledFrom([]string{"", "done"}).Draw(t, "column"),
		OpenPulls: rapid.IntRange(0, 2).Draw(t, "pulls"), CreatedAt: e.At.Add(-hours(96)),
		Planning: tracker.Planning{Milestone: text.Draw(t, "milestone"), Type: text.Draw(t, "type"), Priority: text.Draw(t, "priority")},
		Due:      rapid.SampledFrom([]string{"", "2027-03-26", "2027-03-27", "2027-03-28", "2027-03-29", "2027-03-30", "2027-03-31"}).Draw(t, "due"),
	}
	e.After.Locked = rapid.Bool().Draw(t, "locked")
	e.After.PullRequest = tracker.PullFields{
		Draft: rapid.Bool().Draw(t, "draft"), Merged: rapid.Bool().Draw(t, "merged"), Base: text.Draw(t, "base"),
		Additions: rapid.Int64Range(0, 2).Draw(t, "additions"), Deletions: rapid.Int64Range(0, 2).Draw(t, "deletions"),
	}
	e.Files = &tracker.PullFiles{Paths: rapid.SliceOfN(rapid.SampledFrom([]string{"docs/a.txt", "docs/.b/c.png", "main.go", "LICENSE"}), 1, 3).Draw(t, "paths")}
	return e
}

// addPhrase adds any phrase that the page offers, and fills it in.
func addPhrase(t *rapid.T, b *Builder) chosen {
	name := phraseField + strconv.Itoa(len(b.Draft.Phrases))
	b.send(t, "add", rapid.SampledFrom(b.phraseMenu()).Draw(t, "entry").Value)
	line := func() phrase { return b.Draft.Phrases[len(b.Draft.Phrases)-1] }
	b.send(t, name, rapid.SampledFrom(b.variants(line())).Draw(t, "variant").Value)
	c := chosen{phrase: line()}
	switch row := c.row(); {
	case row.Takes == phrasebook.Patterns:
		c.values = rapid.SliceOfN(rapid.SampledFrom(slices.Sorted(maps.Keys(pathsOf))), 1, 2).Draw(t, "patterns")
		b.send(t, name+".text", strings.Join(c.values, ", "))
	case row.Takes == phrasebook.Lines:
		c.lines = rapid.Int64Range(0, 3).Draw(t, "lines")
		b.send(t, name+".text", strconv.FormatInt(c.lines, 10))
	case row.TakesList():
		c.values = rapid.SliceOfN(typedValues, 1, 2).Draw(t, "values")
		b.send(t, name+".text", strings.Join(c.values, ", "))
	case row.Takes == phrasebook.Days:
		c.days = rapid.IntRange(0, 3).Draw(t, "days")
		b.send(t, name+".days", strconv.Itoa(c.days))
	}
	return c
}

// Any offered combination of phrases is valid, opens as the same form, and holds exactly when its words say so.
func TestPhrases_ReadBackAndMeanWhatTheySay(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	events := []string{"is", "created", eventLabeled, "unlabeled", "assigned", "commented", eventCommand, eventIdle, eventSweep, "merged", "failed", eventPushed}
	rapid.Check(t, func(t *rapid.T) {
		zoneName := rapid.SampledFrom([]string{"UTC", "Europe/Berlin", "Pacific/Kiritimati"}).Draw(t, "zone")
		zone, err := cron.Zone(zoneName)
		require.NoError(t, err)
		b := opened(testWords(), trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{BoardID: "plan", Cards: trigger.CardsAll}})
		b.send(t, "event", rapid.SampledFrom(events).Draw(t, "event"), "here", zoneName, "idle", "1d")
		b.Draft.setPeopleOnly(false) // "someone" is no line
		b.send(t)
		var lines []chosen
		var values []string
		for range rapid.IntRange(1, 4).Draw(t, "phrases") {
			lines = append(lines, addPhrase(t, b))
			values = append(values, lines[len(lines)-1].values...)
		}
		if offered := b.Suggestions(); len(offered) > 0 {
			b.send(t, "press", offered[0].Button.Value)
		}
		require.Empty(t, b.send(t, "when", rapid.SampledFrom([]string{"", "card.number == 0", `card.number > 0 || card.board == "plan"`}).Draw(t, "true code")))
		sub := &trigger.Subscription{ID: "rule", SubscriptionSpec: b.Spec}
		require.Empty(t, match.Faults(sub), sub.When)
		require.Equal(t, b.Values(), opened(b.Vocabulary, b.Spec).Values(), sub.When)

		sentence := b.Rule(&b.Spec).Sentence().String()
		for _, c := range lines {
			words, _, _ := strings.Cut(c.words(""), " in exactly") // or today, or tomorrow
			require.Contains(t, sentence, strings.TrimSuffix(words, " within"))
		}
		for _, value := range values {
			require.Contains(t, sentence, value)
		}
		m := match.Stored(sub)
		if m.ReadsFinished() { // otherwise idle would skip the finished cards
			m = m.WithBoards(map[string]*tracker.Board{"plan": {BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "done", Terminal: true}}}}})
		}
		for range 20 {
			e := someEvent(t, values)
			holds, err := m.HoldsFor(e, e.After)
			require.NoError(t, err, sub.When)
			require.Equal(t, !slices.ContainsFunc(lines, func(c chosen) bool { return !c.meaning(e, zone) }), holds, sub.When)
		}
	})
}

func TestPhrases_ManyPrefixesOfLabelsAreAffordable(t *testing.T) {
	t.Parallel()
	prefixes := phrasebook.Term{ID: phrasebook.LabelPrefix, Values: strings.Fields("area/ kind/ priority/ size/ team/ os/ lang/ status/ type/ needs/")}
	sub := &trigger.Subscription{ID: "rule", SubscriptionSpec: trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{To: "ready"}, When: prefixes.String()}}
	require.Empty(t, match.Faults(sub))

	largest := &tracker.Snapshot{ColumnID: "ready", Labels: slices.Repeat([]string{strings.Repeat("x", tracker.LabelMaxBytes)}, tracker.LabelsMax)}
	largest.Labels[tracker.LabelsMax-1] = "Needs/review"
	holds, err := match.Stored(sub).HoldsFor(&trigger.Event{}, largest)
	require.NoError(t, err)
	require.True(t, holds)

	stored := opened(testWords(), trigger.SubscriptionSpec{On: onEvents{To: "ready"}, When: `card.labels.exists(l, fold(l).startsWith("area/"))`})
	require.Contains(t, stored.Rule(&stored.Spec).Sentence().String(), "one of its labels starts with")
}

// In Berlin, the day after 27 March 2027 at 23:30 is not 24 hours later.
func TestPhrases_DaysAreThoseOfTheCalendar(t *testing.T) {
	t.Parallel()
	tomorrow := phrasebook.Term{ID: phrasebook.DueIn, Days: 1, Zone: "Europe/Berlin"}
	m := match.Stored(&trigger.Subscription{SubscriptionSpec: trigger.SubscriptionSpec{On: onEvents{To: "ready"}, When: tomorrow.String()}})
	e := &trigger.Event{}
	e.At = time.Date(2027, 3, 27, 22, 30, 0, 0, time.UTC)
	holds, err := m.HoldsFor(e, &tracker.Snapshot{ColumnID: "ready", Due: "2027-03-28"})
	require.NoError(t, err)
	require.True(t, holds)
}

func TestPhrases_OnlyThoseThatTheTriggerAllowsAreOffered(t *testing.T) {
	t.Parallel()
	for event, want := range map[string]string{
		"is": "overdue", eventIdle: "", eventSweep: "body overdue", "created": "body overdue person", "commented": "comment overdue person",
		"unlabeled": "removed-label overdue person", "failed": "overdue",
	} {
		b := opened(testWords(), trigger.SubscriptionSpec{BotID: "fixer"})
		b.send(t, "event", event)
		offered := only([]string{"body", "comment", "removed-label", "overdue", "person"}, func(id string) bool { return Offers(b.phraseMenu(), phraseField+id) })
		require.Equal(t, want, strings.Join(offered, " "), event)
	}
}

// A line that can't be saved is never dropped, because the trigger would then fire for more cards.
func TestPhrases_AnUnfitLinePreventsTheSave(t *testing.T) {
	t.Parallel()
	b := opened(testWords(), trigger.SubscriptionSpec{BotID: "fixer", On: onEvents{Kinds: []tracker.Kind{tracker.KindCommented}}})
	fault := func(changes ...string) string { return fmt.Sprint(b.send(t, changes...)) }
	require.Contains(t, fault("add", "phrase.comment"), "Complete or remove the condition “the comment contains…”")
	require.Contains(t, fault("phrase.0.text", " , "), "Complete or remove")
	require.Empty(t, b.send(t, "phrase.0.text", "go"))
	require.Contains(t, fault("event", "created"), "does not go with")
	require.Contains(t, fault("press", "remove.0", "add", "phrase.older"), "Complete or remove")
	require.Contains(t, fault("phrase.0.days", "some"), "must be a whole number of days")
	require.Contains(t, fault("phrase.0.days", "2 weeks", "event", "is", "here", "Asia/Tokyo"), "Choose the daily check")
	require.Empty(t, b.send(t, "press", pressSweep))
	require.Equal(t, trigger.SubscriptionSpec{
		BotID: "fixer", On: onEvents{BoardID: "plan", Schedule: "0 9 * * *", Zone: "Asia/Tokyo"}, When: `card.created_at < event.at - duration("336h")`,
	}, b.Spec)

	var err error
	b.Draft, err = BaseOf(url.Values{"base": {`{"event":"is","phrases":[{"id":"unknown"}],"when":"card.number > 1"}`}})
	require.NoError(t, err)
	require.Empty(t, b.Read(url.Values{"press": {"remove.7"}, "add": {"phrase.unknown"}}))
	require.Equal(t, "card.number > 1", b.Spec.When)
}

func TestConditionsAreSplitAtCommas(t *testing.T) {
	t.Parallel()
	b := opened(testWords(), trigger.SubscriptionSpec{BotID: "fixer", If: ifCard{LabelsNone: []string{"a, b"}}, When: `"c, d" in card.labels`})
	b.send(t, "if.labels_all", "bug, incident,", "if.labels_none", "a, b,wip", "if.assignees", "ana,bo", "phrase.0.text", "e, c, d")
	require.Equal(t, ifCard{LabelsAll: []string{"bug", "incident"}, LabelsNone: []string{"a, b", "wip"}, Assignees: []string{"ana", "bo"}}, b.Spec.If)
	require.Equal(t, `"e" in card.labels || "c, d" in card.labels`, b.Spec.When)
	b.send(t, "press", b.Suggestions()[0].Button.Value)
	require.Equal(t, []string{"bug", "incident"}, b.Spec.If.LabelsAny)
	require.Empty(t, b.Spec.If.LabelsAll)
	require.Empty(t, b.Suggestions())
}

func TestTurnsAreAListOfPeople(t *testing.T) {
	t.Parallel()
	b := opened(testWords(), trigger.SubscriptionSpec{On: onEvents{To: "ready"}, Do: &trigger.CardAction{Assign: []string{"${['ana', 'bo'][card.number % 2]}", "lead"}}})
	require.Equal(t, []string{"ana, bo", "lead"}, []string{b.Values().Get("do.turns"), b.Values().Get("do.assign")})
	b.send(t, "do.turns", `ana, bo, @cy,"]}${x}`)
	require.Equal(t, []string{`${["ana", "bo", "cy", "\"]}${x}"][card.number * 618 % 1000 * 4 / 1000]}`, "lead"}, b.Spec.Do.Assign)
	require.Empty(t, match.Faults(&trigger.Subscription{ID: "rule", SubscriptionSpec: b.Spec}))
	b.send(t, "do.turns", "")
	require.Equal(t, []string{"lead"}, b.Spec.Do.Assign)
}

func TestDatesFollowTheTriggersZone(t *testing.T) {
	t.Parallel()
	spec := func(zone string) trigger.SubscriptionSpec {
		return trigger.SubscriptionSpec{
			On: onEvents{BoardID: "plan", Schedule: "0 9 * * *", Zone: zone}, When: phrasebook.Term{ID: phrasebook.Overdue, Zone: zone}.String(),
			Do: &trigger.CardAction{Comment: `${card.title} in week ${date(event.at, "%V", "` + zone + `")}`},
		}
	}
	b := opened(testWords(), spec("Europe/Berlin"))
	require.Equal(t, "‹title› in week ‹week›", b.Values().Get("do.comment"))
	b.send(t, "on.zone", "Asia/Tokyo")
	require.Equal(t, spec("Asia/Tokyo"), b.Spec)
}
