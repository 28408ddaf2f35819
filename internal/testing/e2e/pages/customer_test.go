package pages_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// customer uses a member's pages, and counts the steps: each click, choice and typed field.
type customer struct {
	*browser.Page
	steps int
}

// enter opens the triggers from within the application.
func (n *northwind) enter() *customer {
	p := browser.Open(n.t, n.Home+"/acme/automations")
	p.Click("a", "Automations")
	p.At("/w/acme/triggers")
	return &customer{Page: p}
}

func (c *customer) click(selector, text string) {
	c.steps++
	c.Click(selector, text)
}

func (c *customer) fill(label, value string) {
	c.steps++
	c.Fill(label, value)
}

func (c *customer) insert(field, variable string) {
	c.click("button", "Insert a variable into "+field)
	c.click("#variables button", variable)
}

func (c *customer) openTemplate(title string) {
	c.click(".head a", "Templates")
	c.click(".templates a", title)
	c.See("h1", "Templates / "+title) // the editor above the templates has fields with the same labels
}

// whenACardEnters begins a new trigger.
func (c *customer) whenACardEnters(column, action string) {
	c.click(".head a", "New trigger")
	c.fill("What happens", "a card enters")
	c.Count(1, "[name='on.to']")
	c.fill("Column", column)
	c.fill("What it does", action)
}

// save saves a trigger without a warning, and finds its sentence in the list.
func (c *customer) save(sentence string) {
	c.Gone("main", idPrefix)
	c.click("button.main", "")
	c.At("/w/acme/triggers")
	c.See("tbody tr", sentence)
}

func (c *customer) runNow(sentence string) {
	c.Click("nav a", "Triggers")
	c.Click("tbody a", sentence)
	c.Click(".head .btn", "Run it now")
	c.Click("form.acts button", "Run it")
	c.See("#say", "Running")
}

// check fails the test if the page shows an id, is too wide, has texts that overlap or is not accessible.
func (c *customer) check() {
	c.Gone("body", idPrefix[:6])
	c.CheckWidth()
	c.CheckOverlap()
	c.CheckAccessible()
}

func TestACustomerCreatesEightAutomationsInFiftySteps(t *testing.T) {
	t.Parallel()
	n := startNorthwind(t)
	n.importCard(101, "Fix the login")
	n.importCard(102, "Write the imprint")
	n.importCard(103, "Menu overlaps the logo")
	c := n.enter()
	c.Zone("UTC")
	c.check()

	c.whenACardEnters("Done", "notify a Slack channel")
	c.fill("Slack webhook address", n.Home+slackPath)
	c.check()
	c.save("enters Done, notify Slack")

	c.openTemplate("Remind of due dates")
	c.See("#says", "due")
	c.check()
	c.save("This is due tomorrow")

	c.whenACardEnters("Doing", "assign")
	c.insert("Assign", "Who did it")
	c.save("Doing")

	c.openTemplate("Send a digest")
	c.fill("Every", "Monday")
	c.save("Monday")

	c.openTemplate("Move on a label")
	c.fill("Label", "Bug")
	c.fill("Move it to", "Triage")
	c.save("Triage")
	c.See("tbody .named", "move the card to Triage")

	c.openTemplate("Call a webhook")
	c.fill("Webhook address", n.Home+zapierPath)
	c.save("enters Done, call the webhook localhost")

	c.click(".head a", "New trigger")
	c.fill("What happens", "nothing happens to a card")
	c.fill("Time without activity", "7 days")
	c.fill("What it does", "comment")
	c.fill("Comment", "Any news? ")
	c.insert("Comment", "Mention the assignees")
	c.check()
	c.save("Any news?")

	c.openTemplate("Ask for a review")
	c.fill("Reviewer", "Zoë Miller")
	c.save("Zoë Miller")

	t.Logf("%d steps", c.steps)
	require.LessOrEqual(t, c.steps, 50)
	c.Count(8, "tbody tr")
	c.check()

	// requireCard checks that a message names a card, links to it in the application, and shows no id.
	requireCard := func(message string, number int) {
		t.Helper()
		link := n.Home + "/cards/" + keyOf(number)
		require.Contains(t, message, link)
		require.Contains(t, message, fmt.Sprint("NW-", number))
		require.NotContains(t, strings.ReplaceAll(message, link, ""), idPrefix)
		require.NotContains(t, message, n.URL)
	}

	n.change(101, `"move":"`+doingColumn+`"`)
	assert.Equal(t, []string{monaID}, n.result(101, `"assignees":["`).State.Assignees)

	n.change(101, `"move":"`+doneColumn+`"`)
	message := n.slackText("Fix the login")
	requireCard(message, 101)
	assert.Contains(t, message, "Done")
	n.received(zapierPath, `"key":"`+keyOf(101)+`"`, `"to_column":"`+doneColumn+`"`, `"title":"Fix the login"`)

	n.change(103, `"add_labels":["`+bugLabel+`"]`)
	assert.Equal(t, triageColumn, n.result(103, triageColumn).State.Column)

	n.change(102, `"move":"`+reviewColumn+`","assign":["`+adaID+`"]`)
	review := n.result(102, "Please review")
	assert.ElementsMatch(t, []string{adaID, zoeID}, review.State.Assignees)
	assert.Equal(t, "Please review NW-102.", review.Comment.Text)
	assert.Empty(t, review.Comment.Mentions, "Ada is not the reviewer")

	c.runNow("Monday")
	requireCard(n.slackText("Write the imprint"), 102)

	// One of the two is due tomorrow when the trigger runs, even if midnight passes.
	for days := 1; days <= 2; days++ {
		due := time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly)
		n.importCard(103+days, "Renew a certificate", `"due":"`+due+`"`, `"assignees":["`+adaID+`"]`)
	}
	c.runNow("This is due tomorrow")
	n.received(feedPath, `"text":"@Ada Byron This is due tomorrow."`, `"mentions":["`+adaID+`"]`)

	activeAt := time.Now().AddDate(0, 0, -8).Format(time.RFC3339)
	n.importCard(106, "Update the prices", `"active_at":"`+activeAt+`"`, `"assignees":["`+monaID+`"]`)
	nudge := n.result(106, "Any news?")
	assert.Equal(t, "Any news? @Mona Lind", nudge.Comment.Text)
	assert.Equal(t, []string{monaID}, nudge.Comment.Mentions)

	c.Count(2, ".top nav a")
	c.Click("nav a", "History")
	c.See("tbody tr", "Update the prices")
	c.check()
	c.Click("nav a", "Triggers")
	c.Click("tbody a", "Any news?")
	c.See("#upcoming + table", "Write the imprint")
	c.check()
}

func TestACustomerMeetsNoDeadEnd(t *testing.T) {
	t.Parallel()
	n := startNorthwind(t)
	n.importCard(101, "Fix the login")
	n.importCard(102, "Write the imprint")
	c := n.enter()
	c.Allow("401")

	// The session ends in the editor.
	c.whenACardEnters("Review", "assign")
	c.fill("Assign", "Mona Lind")
	c.See("#says", "would have fired")
	n.endSessions()
	c.fill("Assign", "Zoë Miller")
	c.See("#say", "Your sign-in has ended")
	c.See(fmt.Sprintf("#say a[href='%s/acme/automations'][target=_blank]", n.Home), "Sign in through Northwind")
	c.check()
	// The tab that the link opens has the same cookies as this one.
	c.Eval(`const tab = open('` + n.Home + `/enter')
		const back = setInterval(() => {
			try { if (!tab.location.pathname.endsWith('/triggers')) return } catch { return }
			clearInterval(back)
			tab.close()
			dispatchEvent(new Event('focus'))
		}, 50)`)
	c.See("#say", "You are signed in again")
	c.save("Zoë Miller")

	// The trigger's page says why it fired for one card, and not for another.
	n.change(101, `"move":"`+reviewColumn+`"`)
	n.change(102, `"move":"`+doingColumn+`"`)
	n.result(101, zoeID)
	c.Click("tbody a", "Zoë Miller")
	c.Fill("The card to explain", "Write the imprint (NW-102)")
	c.See("#why .conds .no", "Review")
	c.See("#why .conds .no", "it is in Doing")
	c.See(fmt.Sprintf("#why a[href='%s/cards/%s']", n.Home, keyOf(102)), "Write the imprint")
	c.check()
	c.Fill("The card to explain", "Fix the login")
	c.See("#why .conds .yes", "Review")
	c.check()

	c.Click("header a", "Back to Northwind")
	c.At("/acme/automations")

	// A page that is opened after the session has ended leads to the application.
	n.endSessions()
	c.Eval(fmt.Sprintf("document.querySelector('a').href = %q; document.querySelector('h1').remove()", n.URL+"/w/acme/runs"))
	c.Click("a", "Automations")
	c.See("body > h1", "Northwind")

	stranger := &customer{Page: browser.Open(t, n.URL+"/w/acme/triggers")}
	stranger.See("a.main", "Continue in Northwind")
	stranger.check()
}

func TestACustomerLearnsThatResultsAreLate(t *testing.T) {
	t.Parallel()
	n := startNorthwind(t)
	n.FeedIsDown.Store(true)
	n.importCard(101, "Fix the login")
	n.awaitFailedAttempt()
	c := n.enter()
	c.See(".late", "reaching Northwind late")
	c.check()
}

func TestACustomerLearnsWhatBroke(t *testing.T) {
	t.Parallel()
	n := startNorthwind(t)
	n.importCard(101, "Fix the login")
	c := n.enter()
	c.whenACardEnters("Done", "call a webhook")
	c.fill("Webhook address", n.Home+deadPath)
	c.save("enters Done")
	c.whenACardEnters("Review", "assign")
	c.fill("Assign", "Zoë Miller")
	c.save("Zoë Miller")

	n.change(101, `"move":"`+doneColumn+`"`)
	c.See("#attention", "1")
	c.See(".problem h2", "404")
	c.check()

	// Zoë leaves the company, and Review gets another name.
	board := n.board(0, "Website")
	board.Version++
	board.People = board.People[:2]
	board.Columns[3].Name = "Approval"
	n.declare(board)
	c.Click("nav a", "Triggers")
	c.See("tbody tr", "Refers to something deleted")
	c.Count(2, ".problem")
	c.check()
	c.Click("tbody a", "enters Approval")
	c.See("#wrong", "removed from the board")
	c.check()
}

func TestACustomerSwitchesAndDeletes(t *testing.T) {
	t.Parallel()
	n := startNorthwind(t)
	n.importCard(101, "Fix the login")
	c := n.enter()
	c.click(".head a", "New trigger")
	c.fill("What happens", "nothing happens to a card")
	c.fill("Time without activity", "7 days")
	c.fill("What it does", "comment")
	c.fill("Comment", "Any news?")
	c.save("Any news?")
	n.awaitRow("waiting")

	c.Click("[role=switch]", "Any news?")
	c.See("main", "ends 1 timer")
	c.check()
	c.Click("button", "Switch off")
	c.See("tr.off [aria-checked=false]", "Any news?")
	c.CheckAccessibleInEachLook()
	n.awaitRows("waiting", false)

	c.Click("tbody a", "Any news?")
	c.Click("[role=switch]", "This trigger is on")
	c.See("main", "Its timers start for 1 card")
	c.Click("button", "Switch on")
	c.See(".head [aria-checked=true]", "")
	n.awaitRow("waiting") // the timer starts in the background, and would outdate the question
	c.Click("a", "Delete this trigger")
	c.See("h1", "Delete this trigger?")
	c.See("main", "ends 1 timer")
	c.Click("button", "Delete")
	c.See("h2", "Start with a template")
}

// The other tests check the list, the editor and the switch's question.
func TestACustomersFurtherPagesAreAccessible(t *testing.T) {
	t.Parallel()
	n := startNorthwind(t)
	n.importCard(101, "Fix the login")
	c := n.enter()
	c.whenACardEnters("Done", "call a webhook")
	c.fill("Webhook address", n.Home+deadPath)
	c.save("enters Done")
	c.whenACardEnters("Done", "assign")
	c.fill("Assign", "Zoë Miller")
	c.save("Zoë Miller")
	n.change(101, `"move":"`+doneColumn+`"`)
	n.result(101, zoeID)
	n.awaitRow("failed")

	open := func(selector, link, heading string) {
		t.Helper()
		c.Click(selector, link)
		c.See("h1", heading)
		c.check()
	}
	open("nav a", "Triggers", "Triggers")
	open(".problem li a", "Fix the login", "History / Fix the login")
	open("a", "Edit the webhook", "Edit")
	open("h1 a + a", "localhost", "localhost")
	c.Click("nav a", "Triggers")
	open("a", "Add a webhook", "New webhook")
	c.Click("nav a", "Triggers")
	open("tbody a", "Zoë Miller", "Zoë Miller")
	open("a", "Undo…", "Undo what this trigger did")
	c.See(".subject", "Zoë Miller")
	c.Click("nav a", "Triggers")
	c.Click("tbody a", "Zoë Miller")
	c.Click("summary", "Run it now")
	open("a", "Run it for all matching cards", "Run this trigger for")
	c.See(".subject", "Zoë Miller")
	c.Go(n.URL + "/w/acme/upcoming")
	c.check()
}

func TestNoTextsOverlapOnTheFirstPages(t *testing.T) {
	t.Parallel()
	operator := start(t).open(t, "/start")
	operator.See("h1", "triggerd lets the users of your application")
	operator.CheckOverlap()
	operator.CheckAccessible()

	n := startNorthwind(t)
	c := n.enter()
	c.See("h2", "Start with a template")
	c.Gone("#usage", "")
	c.CheckOverlap()
	for limit, text := range map[int]string{10_000: "0 of 10,000 runs", 0: "suspended"} {
		n.limitRuns(limit)
		c.Go(n.URL + "/w/acme/triggers")
		c.See("#usage", text)
		c.CheckOverlap()
	}
}

// limitRuns sets the customer's monthly limit.
func (n *northwind) limitRuns(limit int) {
	n.t.Helper()
	body := map[string]any{"member_limits": map[string]int{"runs_per_month": limit}}
	_, err := n.api(n.t).Do(n.t.Context(), client.Request{Method: http.MethodPut, Path: "/v1/tenants/acme", Body: body, IfMatch: "*"}, nil)
	require.NoError(n.t, err)
}

// awaitRow waits until the tenant has a row in a state.
func (n *northwind) awaitRow(state string) {
	n.t.Helper()
	n.awaitRows(state, true)
}

// awaitRows waits until the tenant has rows in a state, or has none.
func (n *northwind) awaitRows(state string, exist bool) {
	n.t.Helper()
	wait.Until(n.t, fmt.Sprintf("rows that are %s: %t", state, exist), func() bool {
		var rows api.Page[api.Effect]
		_, err := n.api(n.t).Get(n.t.Context(), "/v1/tenants/acme/effects", url.Values{"state": {state}}, &rows)
		found := len(rows.Items) > 0
		return err == nil && found == exist
	})
}
