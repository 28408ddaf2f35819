package match_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// editedCard returns a local card, and an edit of it late on the last day of an ISO year.
func editedCard(body string) (*tracker.Card, *trigger.Event) {
	card := &tracker.Card{
		TenantID: "acme", ID: "c1", BoardID: "b1", Number: 7, OpenedBy: "Ana", Title: "Fix: café", Body: body,
		Labels: []string{"sig/node", "bug"}, Assignees: []string{"bo", "cy"},
	}
	e := event(tracker.KindEdited, card.Snapshot(), card.Snapshot(), by(tracker.ActorHuman, "token:Maria"))
	e.At = time.Date(2027, 1, 3, 23, 30, 0, 0, time.UTC)
	e.PagesURL = "https://boards.example.com/t"
	e.TakeBody(card, card)
	return card, e
}

// evaluated returns the value of an expression in args.
func evaluated(t *testing.T, source string, e *trigger.Event, card *tracker.Card) (string, error) {
	t.Helper()
	s := onEdit("")
	s.Args = map[string]string{"x": "${" + source + "}"}
	require.NoError(t, match.Validate(s), source)
	args, err := match.Stored(s).LaunchArgs(e, card)
	return args["x"], err
}

func TestFieldsAndFunctionsWorkEverywhere(t *testing.T) {
	t.Parallel()
	card, e := editedCard("### System\n\nAndroid 14\n")
	for source, want := range map[string]string{
		`["ann", "bo", "cy"][card.number % 3]`:                                   "bo",
		`"#" + string(event.before.number)`:                                      "#7",
		`card.author + " and " + actor.login`:                                    "Ana and Maria",
		`event.at`:                                                               "2027-01-03T23:30:00Z",
		`date(event.at, "%G-W%V")`:                                               "2026-W53",
		`date(event.at, "%G-W%V %H%%", "Europe/Berlin")`:                         "2027-W01 00%",
		`date(event.at + duration("4320h"), "%-d %B %R", "europe/berlin")`:       "3 July 01:30",
		`int(date(event.at + duration("1200h"), "%V"))`:                          "8",
		`event.at.getDayOfWeek("Asia/Tokyo")`:                                    "1",
		`event.at > timestamp("2027-01-01T00:00:00Z")`:                           "true",
		`card.body.split("### System")[1].trim().lowerAscii().replace(" ", "-")`: "android-14",
		`card.title.substring(card.title.indexOf(":") + 2).reverse()`:            "éfac",
		`card.assignees.map(a, "@" + a).join(" ") + card.labels.join()`:          "@bo @cysig/nodebug",
		`"%s has %d".format([card.author, size(card.labels)])`:                   "Ana has 2",
		`strings.quote(card.title)`:                                              `"Fix: café"`,
		`matches(card.title, "^" + card.title.substring(0, 2))`:                  "true",
		`card.labels.exists(l, l.matches("^sig/\\w+$"))`:                         "true",
	} {
		text := "${" + source + "}"
		got, err := evaluated(t, source, e, card)
		require.NoError(t, err, source)
		assert.Equal(t, want, got, "args: %s", source)

		s := onEdit(fmt.Sprintf("string(%s) == %q", source, want))
		s.Then.Started = &trigger.CardAction{Comment: text}
		require.NoError(t, match.Validate(s), source)
		m := match.Stored(s)
		assert.True(t, m.Verdict(e).Fires, "when: %s", source)
		action, err := m.Action(s.Then.Started, e, card, nil)
		require.NoError(t, err, source)
		assert.Equal(t, want, action.Comment, "action: %s", source)

		body, err := match.StoredBot(&trigger.BotSpec{Body: trigger.Template(fmt.Sprintf("%q", text))}).Body(&match.Launch{Event: e, Card: card})
		require.NoError(t, err, source)
		assert.Equal(t, want, body, "body: %s", source)
	}
}

func TestEventOfAnEarlierVersion(t *testing.T) {
	t.Parallel()
	e := event(tracker.KindEdited, snap("todo"), snap("todo"))
	e.Card = "b1-12"
	require.True(t, match.Stored(onEdit(`card.number == 12 && !has(card.author)`)).Verdict(e).Fires)
	_, err := match.Stored(onEdit(`!card.body.contains("Steps")`)).Match(e)
	require.ErrorContains(t, err, "the event has no card.body")
}

func TestCommandLine(t *testing.T) {
	t.Parallel()
	for comment, want := range map[string]string{
		"/sig network": "network",
		"/sig network \r\n\r\nThanks for the report.":    "network",
		"/kind bug\n/SIG: node pools\n/close":            "node pools",
		"/sig\nnetwork":                                  "",
		"> /sig quoted\n\n`/sig node`":                   "node",
		"```\n/sig code\n```\n@bo **/sig node**\nThanks": "node",
	} {
		card, e := editedCard("")
		e.Comment = &tracker.CommentText{Text: comment}
		e.Commanded = "sig"
		got, err := evaluated(t, `event.command.name + "/" + event.command.line`, e, card)
		require.NoError(t, err)
		assert.Equal(t, "sig/"+want, got, comment)
	}
}

func TestSearchingTheLongestBody(t *testing.T) {
	t.Parallel()
	const phrase = "\nOperating system: Android, on a phone that is older than five years"
	card, e := editedCard(strings.Repeat("A line of the log that somebody has pasted.\n", 6000)[:tracker.BodyMaxBytes-len(phrase)] + phrase)
	for _, source := range []string{
		strings.Repeat(`card.body.contains("a phrase that is absent") || `, 40) + fmt.Sprintf("card.body.contains(%q)", phrase),
		`["ios", "windows", "linux", "android"].exists(w, fold(card.body).contains(w))`,
		`card.body.lowerAscii().contains("system: android")`,
		`card.body.matches("(?i)operating system:\\s*(android|ios)\\b")`,
		`card.body.indexOf("Operating system") > 0`,
		`card.body.split("\n").exists(line, line.startsWith("Operating"))`,
	} {
		got, err := evaluated(t, source, e, card)
		require.NoError(t, err, source)
		assert.Equal(t, "true", got, source)
	}
	require.Len(t, *e.Body, 64<<10)
}

func TestTextFunctionsAreBounded(t *testing.T) {
	t.Parallel()
	card, e := editedCard(strings.Repeat("a", 16<<10))
	for source, want := range map[string]string{
		`card.body.replace("", card.body.substring(15000)) == ""`:               "replace is too expensive",
		`card.body.split("", 1000).join(card.body) == ""`:                       "join is too expensive",
		`"%s".format([{1: card.body.split("", 1000).map(c, card.body)}]) == ""`: "format is too expensive",
		`card.body.indexOf(card.body.substring(8000) + "b")`:                    "indexOf is too expensive",
		`card.body.split("").exists(c, card.body.contains("b"))`:                "cost limit exceeded",
		`card.body.split("").exists(c, card.body.matches("b.{400}"))`:           "cost limit exceeded",
		`card.title.matches(card.body)`:                                         "regular expression is too large",
		`matches(card.title, "(" + card.title + "){1000}")`:                     "regular expression is too large",
		`card.title.matches(card.body.substring(0, 600))`:                       "exceeds limit",
		`card.body.matches("(" + card.title)`:                                   "error parsing regexp",
		`timestamp(card.title)`:                                                 "args.x",
		`date(event.at, "%F", card.title)`:                                      "must be the name of a time zone",
	} {
		_, err := evaluated(t, source, e, card)
		require.ErrorContains(t, err, want, source)
		assert.NotContains(t, err.Error(), "café", "errors are logged")
	}
}

func TestMistakesInFunctionsAreRejected(t *testing.T) {
	t.Parallel()
	for when, want := range map[string]string{
		`date(event.at, "YYYY-MM-DD") == ""`:   "column 16: the format must use strftime's directives",
		`date(event.at, "%Y %q") == ""`:        "strftime's directives",
		`date(event.at, "%F", "Berlin") == ""`: "the zone must be the name of a time zone",
		`event.at.getHours(card.title) > 9`:    "exact name of a time zone",
		`event.at.getHours("Local") > 9`:       "exact name of a time zone",
		`event.at + duration("2d") > event.at`: `write "48h"`,
		`event.at + duration("1w") > event.at`: `write "168h"`,
		`event.at > timestamp("tomorrow")`:     "must be a time such as",
		`card.title.matches("(a{100}){10}")`:   "exceeds limit",
		`card.title.matches("(abcde){1000}")`:  "column 20: the regular expression is too large",
		`event.before.body == ""`:              "undefined field 'body'",
	} {
		require.ErrorContains(t, match.Validate(onEdit(when)), want, when)
	}
	moves := onEdit(`card.body == ""`)
	moves.On.Kinds = append(moves.On.Kinds, tracker.KindMoved)
	for _, s := range []*trigger.Subscription{moves, onState(moves.When)} {
		require.ErrorContains(t, match.Validate(s), "card.body can be used only with on.kinds card.created and card.edited")
	}
}

func TestRecheckReadsTheCurrentBody(t *testing.T) {
	t.Parallel()
	card, e := editedCard("Android")
	card.Body = "iOS"
	holds, _, err := match.Stored(onEdit(`card.body == "Android"`)).StillHolds(&trigger.Effect{Event: *e}, card)
	require.NoError(t, err)
	require.False(t, holds)
}

func TestAnEditOfTheBodyCanLeaveTheTrigger(t *testing.T) {
	t.Parallel()
	_, fired := editedCard("Android")
	m := match.Stored(onEdit(`card.body.contains("Android")`))
	for body, leaves := range map[string]bool{"iOS": true, "Android 14": false} {
		_, edit := editedCard(body)
		edit.CardRev = 2
		edit.At = edit.At.Add(time.Second)
		require.Equal(t, leaves, m.Departure(&trigger.Effect{CardID: "c1", CardRev: 1, Event: *fired}, &edit.BoardEvent, nil) != nil, body)
	}
}

func TestListsInActions(t *testing.T) {
	t.Parallel()
	card, e := editedCard(" one,two\nlines,,one,${card.title}")
	e.Data = []byte(`{"labels":["x",5]}`)
	for entry, want := range map[string]string{
		`${card.assignees}`: "bo|cy|",
		` ${ card.labels.filter(l, l.startsWith("sig/")) } `: "sig/node|",
		`${card.body.split(",")}`:                            "one|two lines|${card.title}|",
		`${("bug" in card.labels ? [] : ["a"])}`:             "",
		`${{"bug": ["d", "e"]}[card.labels[1]]}`:             "d|e|",
		`${event.data.labels}`:                               "x|5|",
	} {
		s := onEdit("")
		s.Then.Started = &trigger.CardAction{AddLabels: []string{"first", entry, "last"}}
		require.NoError(t, match.Validate(s), entry)
		action, err := match.Stored(s).Action(s.Then.Started, e, card, nil)
		require.NoError(t, err, entry)
		assert.Equal(t, "first|"+want+"last", strings.Join(action.AddLabels, "|"), entry)
	}
	for _, a := range []trigger.CardAction{{Comment: "${card.labels}"}, {AddLabels: []string{"a-${card.labels}"}}, {Assign: []string{"${[card.labels]}"}}} {
		s := onEdit("")
		s.Then.Started = &a
		require.ErrorContains(t, match.Validate(s), "must yield a string")
	}
}

func TestEachMentionIsOneAssignee(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]string{
		"@ana @bo":               {"ana", "bo"},
		"@Ana Lima, @bo and @cy": {"Ana Lima", "bo", "cy"},
		"Lima, Ana":              {"Lima, Ana"},
		"ana@example.com":        {"ana@example.com"},
	} {
		card, e := editedCard(text)
		s := onEdit("")
		s.Then.Started = &trigger.CardAction{Assign: []string{"${card.body}"}, AddLabels: []string{"${card.body}"}}
		action, err := match.Stored(s).Action(s.Then.Started, e, card, nil)
		require.NoError(t, err)
		assert.Equal(t, want, tracker.ParsePeople(action.Assign))
		assert.Equal(t, []string{text}, action.AddLabels)
	}
}
