package pages_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// desk is one everyday rule on a board of the same name, so that the rules don't see each other's cards.
type desk struct {
	*support
	*browser.Page
	t     *testing.T
	board string
	// added has the names of the cards that the test has created.
	added []string
}

// fill fills in pairs of labels and values, none of which is CEL, ${…} or cron.
func (d *desk) fill(pairs ...string) {
	d.t.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		require.False(d.t, strings.ContainsAny(pair[1], `${}()"*&=‹`), pair[1])
		if slices.Contains(editorMenus, pair[0]) {
			d.choose(pair[0], pair[1])
		} else {
			d.Fill(pair[0], pair[1])
		}
	}
}

var editorMenus = []string{"What happens", "What it does", "Column", "From column", "Move to", "Days", "Day of the month", "Weekday", "On the board"}

// choose chooses an entry of a menu. Typing its text would pick another entry whenever a busy machine pauses between two keys.
func (d *desk) choose(label, entry string) {
	d.t.Helper()
	selector := fmt.Sprintf("select[aria-label=%q]", label)
	d.See(selector, entry)
	d.Eval(fmt.Sprintf(`const menu = document.querySelector(%q)
		menu.focus()
		menu.value = [...menu.options].find(o => o.text === %q).value
		menu.dispatchEvent(new Event('input', { bubbles: true }))`, selector, entry))
}

// and adds a condition.
func (d *desk) and(entry string) {
	d.t.Helper()
	d.Click("[popovertarget=and]", "")
	d.Click("#and button", entry)
}

// insert inserts a variable from its menu.
func (d *desk) insert(field, variable string) {
	d.t.Helper()
	d.Click("button", "Insert a variable into "+field)
	d.Click("#variables button", variable)
}

// save saves the rule, whose sentence in the list has no code.
func (d *desk) save(sentence string) {
	d.t.Helper()
	d.Click(".head button", "Save")
	d.See("tbody tr", sentence)
	d.Count(0, "tbody code")
	require.NotContains(d.t, d.Text("tbody"), "${")
}

// runNow runs the rule's schedule.
func (d *desk) runNow(asks bool) {
	d.t.Helper()
	d.Go(d.URL + "/w/home/triggers/" + d.board)
	d.Click(".head .btn", "Run it now")
	if asks {
		d.Click("form.acts button", "Run it")
	}
}

// add creates a card with JSON fields.
func (d *desk) add(column, title string, fields ...string) {
	d.t.Helper()
	fields = append(fields, fmt.Sprintf(`"board": %q, "column": %q, "title": %q`, d.board, column, title))
	var card api.Card
	require.NoError(d.t, d.api(d.t).Create(d.t.Context(), client.Path("tenants", "home", "cards"), json.RawMessage("{"+strings.Join(fields, ", ")+"}"), &card))
	d.added = append(d.added, card.Name)
}

// numberOf returns the number in a card's name.
func numberOf(card string) int {
	n, _ := strconv.Atoi(card[strings.LastIndex(card, "-")+1:])
	return n
}

// change changes a card that the test has created. The first is 1.
func (d *desk) change(card int, operation, body string) {
	d.t.Helper()
	path := client.Path("tenants", "home", "cards", d.added[card-1], operation)
	require.NoError(d.t, d.api(d.t).Post(d.t.Context(), path, json.RawMessage(body), nil))
}

// ends waits until the board's cards are in these columns, with these labels and assignees: "todo +bug @ana".
func (d *desk) ends(want ...string) {
	d.t.Helper()
	wait.Until(d.t, fmt.Sprintf("the cards of %s to be %q", d.board, want), func() bool {
		var cards api.Page[api.ListedCard]
		_, err := d.api(d.t).Get(d.t.Context(), client.Path("tenants", "home", "cards"), url.Values{"board": {d.board}}, &cards)
		require.NoError(d.t, err)
		slices.SortFunc(cards.Items, func(a, b api.ListedCard) int { return numberOf(a.Name) - numberOf(b.Name) })
		var got []string
		for _, c := range cards.Items {
			got = append(got, strings.Join(append([]string{c.Column}, c.Labels...), " +")+strings.Join(append([]string{""}, c.Assignees...), " @"))
		}
		return slices.Equal(want, got)
	})
}

// readersZone has noon while the test runs, so that no date changes meanwhile.
var readersZone = func() *time.Location {
	offset := 12 - time.Now().UTC().Hour()
	if offset == 0 {
		offset = 1
	}
	return time.FixedZone(fmt.Sprintf("Etc/GMT%+d", -offset), offset*60*60)
}()

func inDays(n int) string { return time.Now().In(readersZone).AddDate(0, 0, n).Format(time.DateOnly) }

func dueIn(days int) string { return fmt.Sprintf(`"due": %q`, inDays(days)) }

// everydayRules build a rule in a blank editor, and run it. A card that must stay as it is comes before one that changes.
var everydayRules = map[string]func(d *desk){
	"waiting": func(d *desk) {
		d.fill("What happens", "a card enters")
		d.See("[name='on.to']", "")
		d.fill("Column", "Review", "What it does", "label it", "Add labels", "slow")
		d.Click("summary", "Wait first")
		d.fill("Fire only after", "1 second") // instead of three days
		d.save("is in Review on waiting for 1 second, add the label slow")
		d.add("todo", "New")
		d.add("review", "Old")
		d.ends("todo", "review +slow")
	},
	"reopened": func(d *desk) {
		d.create(d.t, "subscriptions", `{"name": "tidy", "on": {"board": "reopened"}, "if": {"labels_all": ["old"]}, "do": {"move": "archive"}}`)
		d.fill("What happens", "a card moves", "From column", "Done", "What it does", "label it", "Add labels", "reopened")
		d.See(".forecast", "Other triggers can start it: tidy")
		d.Click("summary", "People and other triggers")
		d.Click("label", "Only people")
		d.See("summary", "Only people")
		d.Gone(".forecast", "tidy")
		d.CheckAccessible()
		d.save("leaves Done, and a person did it, add the label reopened")
		d.add("done", "Archived", `"labels": ["old"]`)
		d.ends("archive +old")
		d.add("done", "Back")
		d.change(2, "move", `{"column": "todo"}`)
		d.ends("archive +old", "todo +reopened")
	},
	"assigned": func(d *desk) {
		d.fill("What happens", "a card gets an assignee", "What it does", "move it", "Move to", "Doing")
		d.save("move the card to Doing")
		d.add("todo", "Waits")
		d.add("todo", "Taken")
		d.change(2, "assignees", `{"add": ["ana"]}`)
		d.ends("todo", "doing @ana")
	},
	"either": func(d *desk) {
		d.fill("What happens", "a label is added")
		d.See(".kw", "namely")
		d.fill("Label", "bug, incident")
		d.Click("button", "One of them is enough")
		d.See("[name='if.labels_any']", "")
		d.fill("What it does", "spread among", "Spread among", "ana, bo, cy")
		d.save("bug or incident is added to a card on either, assign ana, bo or cy")
		for _, label := range []string{"idea", "bug", "incident", "bug"} {
			d.add("todo", label, fmt.Sprintf(`"labels": [%q]`, label))
		}
		turn := func(i int) string { return []string{"ana", "bo", "cy"}[numberOf(d.added[i])*618%1000*3/1000] }
		d.ends("todo +idea", "todo +bug @"+turn(1), "todo +incident @"+turn(2), "todo +bug @"+turn(3))
	},
	"archive": func(d *desk) {
		d.fill("What happens", "a schedule checks the cards", "Days", "Friday", "Column", "Done", "What it does", "move it", "Move to", "Archive")
		d.save("for each card in Done on archive, move the card to Archive")
		d.add("todo", "Open")
		d.add("done", "Finished")
		d.runNow(true)
		d.ends("todo", "archive")
	},
	"recurring": func(d *desk) {
		d.fill("What happens", "a schedule is due", "Days", "month", "Day of the month", "the first", "Weekday", "Tuesday")
		d.See(".would li", "Tuesday")
		d.fill("Days", "Monday", "What it does", "create a card", "Title", "Plan the week", "On the board", "recurring")
		d.Gone("[name=month_day]", "")
		d.save("Every Monday at 09:00")
		d.runNow(false)
		d.ends("todo")
	},
	"mover": func(d *desk) {
		d.fill("What happens", "a card enters")
		d.See("[name='on.to']", "")
		d.fill("Column", "Doing", "What it does", "assign")
		d.insert("Assign", "Who did it")
		d.save("assign ‹who did it›")
		d.add("todo", "Mine")
		d.change(1, "move", `{"column": "doing"}`)
		d.ends("doing @maria")
	},
	"everyone": func(d *desk) {
		d.fill("What happens", "a card enters")
		d.See("[name='on.to']", "")
		d.fill("Column", "Done", "What it does", "unassign")
		d.insert("Unassign", "Assignees")
		d.save("unassign ‹all assignees›")
		d.add("doing", "Shared", `"assignees": ["ana", "bo"]`)
		d.change(1, "move", `{"column": "done"}`)
		d.ends("done")
	},
	"deadline": func(d *desk) {
		d.fill("What happens", "a card enters")
		d.See("[name='on.to']", "")
		d.fill("Column", "Doing", "What it does", "set its due date", "Due date", "3d")
		d.Click("[popovertarget=and-do]", "")
		d.Click("#and-do button", "notify Slack")
		d.See(".notice", "with the conditions of deadline")
		d.fill("Message", "Started: ")
		d.insert("Message", "Title")
		d.save("on deadline enters Doing, notify chat")
		d.add("doing", "Renew")
		require.Equal(d.t, "Started: Renew", wait.Receive(d.t, "a message", d.messages))
		d.Go(d.URL + "/w/home/cards/" + d.added[0])
		d.See("#panel", "set the due date to "+time.Now().In(readersZone).AddDate(0, 0, 3).Format("2 Jan"))
	},
	"title": func(d *desk) {
		d.fill("What happens", "a card is created")
		d.Gone("[name='if.labels_all']", "")
		d.and("its title contains")
		d.Focused("input", "Value of condition 1")
		d.fill("Value of condition 1", "Invoice, refund", "What it does", "label it", "Add labels", "billing")
		d.save("its title contains “Invoice” or “refund”, add the label billing")
		for _, title := range []string{"Login fails", "The invoice is wrong", "REFUND"} {
			d.add("todo", title)
		}
		d.ends("todo", "todo +billing", "todo +billing")
	},
	"comment": func(d *desk) {
		d.fill("What happens", "someone comments")
		d.Gone("[name='if.labels_all']", "")
		d.and("the comment contains")
		d.fill("Value of condition 1", "Blocked by the customer", "What it does", "label it", "Add labels", "blocked")
		d.Gone("#wrong", "Warning")
		d.See("summary", "Only people")
		d.save("the comment contains “Blocked by the customer”, add the label blocked")
		for i, comment := range []string{"Fine", "This is blocked by the customer."} {
			d.add("todo", "Card")
			d.change(i+1, "comments", fmt.Sprintf(`{"body": %q}`, comment))
		}
		d.ends("todo", "todo +blocked")
	},
	"removed": func(d *desk) {
		d.fill("What happens", "a card loses a label")
		d.Gone("[name='if.labels_all']", "")
		d.and("the removed label is")
		d.fill("Value of condition 1", "blocked", "What it does", "move it", "Move to", "Doing")
		d.save("the removed label is blocked and it is open, move the card to Doing")
		for i, label := range []string{"bug", "blocked"} {
			d.add("todo", "Card", fmt.Sprintf(`"labels": [%q]`, label))
			d.change(i+1, "labels", fmt.Sprintf(`{"remove": [%q]}`, label))
		}
		d.ends("todo", "doing")
	},
	"soon": func(d *desk) {
		d.and("it is due within")
		d.fill("Value of condition 1", "2", "What it does", "label it", "Add labels", "soon")
		d.Click("button", "Check the cards every day")
		d.See(".would li", "09:00")
		d.save("if it is due within 2 days, add the label soon")
		d.add("todo", "No date")
		for _, days := range []int{-1, 3, 2, 0} {
			d.add("todo", "Card", dueIn(days))
		}
		d.runNow(true)
		d.ends("todo", "todo", "todo", "todo +soon", "todo +soon")
	},
	"overdue": func(d *desk) {
		d.and("it has no labels")
		d.See("select", "Condition 1")
		d.and("it is overdue")
		d.See("select", "Condition 2")
		d.CheckAccessible()
		d.CheckWidth()
		d.Click("button", "Remove condition 1")
		d.Gone("select", "Condition 2")
		d.Click("button", "Check the cards every day")
		d.See("[name=days]", "")
		d.fill("What it does", "label it", "Add labels", "late")
		d.save("Every day at 09:00 in " + strings.TrimPrefix(readersZone.String(), "Etc/") + ", for each card on overdue, if it is overdue, add the label late")
		d.add("todo", "No date")
		d.add("todo", "Today", dueIn(0))
		d.add("todo", "Yesterday", dueIn(-1), `"labels": ["bug"]`)
		d.runNow(true)
		d.ends("todo", "todo", "todo +bug +late")
	},
	"nobody": func(d *desk) {
		d.fill("What happens", "a card enters")
		d.See("[name='on.to']", "")
		d.fill("Column", "Doing")
		d.and("nobody is assigned")
		d.See("select", "Condition 1")
		d.fill("What it does", "label it", "Add labels", "needs owner")
		d.save("enters Doing, and nobody is assigned, add the label needs owner")
		d.add("doing", "Taken", `"assignees": ["ana"]`)
		d.add("doing", "Orphan")
		d.ends("doing @ana", "doing +needs owner")
	},
}

func TestEverydayRulesNeedNoCode(t *testing.T) { //nolint:tparallel // the server allows only a few previews at a time
	t.Parallel()
	s := startSupport(t)
	for name := range everydayRules {
		s.create(t, "boards", `{"name": "`+name+`", "columns": [{"id": "todo"}, {"id": "doing", "name": "Doing"}, {"id": "review", "name": "Review"},
			{"id": "done", "name": "Done", "terminal": true}, {"id": "archive", "name": "Archive", "terminal": true}]}`)
	}
	var lead api.MadeToken
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tokens"), api.NewTokenBody{Name: "maria", Role: "editor", Tenant: "home"}, &lead))
	s.Token = lead.Text
	oneOfEachType := []string{"waiting", "either", "archive", "recurring", "soon"}
	for name, build := range everydayRules {
		t.Run(name, func(t *testing.T) {
			tier.SoakUnless(t, slices.Contains(oneOfEachType, name))
			d := &desk{support: s, Page: s.open(t, "/w/home/triggers/new?board="+name), t: t, board: name}
			d.Zone(readersZone.String())
			d.Go(s.URL + "/w/home/triggers/new?board=" + name)
			d.fill("Name", name)
			build(d)
		})
	}
}
