package application

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The ids of a customer's board, whose application uses ObjectIds.
const (
	website = "65f1e2b923ff76bf6fe38b01"

	listToDo   = "65f1e2b923ff76bf6fe38c01"
	listDoing  = "65f1e2b923ff76bf6fe38c02"
	listReview = "65f1e2b923ff76bf6fe38c03"
	listDone   = "65f1e2b923ff76bf6fe38c04"

	userMona = "65f1e2b923ff76bf6fe38a01"
	userRavi = "65f1e2b923ff76bf6fe38a02"
	userZoe  = "65f1e2b923ff76bf6fe38a03"

	labelApproved  = "65f1e2b923ff76bf6fe38e01"
	labelCheck     = "65f1e2b923ff76bf6fe38e02"
	labelDueSoon   = "65f1e2b923ff76bf6fe38e03"
	labelDaily     = "65f1e2b923ff76bf6fe38e04"
	labelCompleted = "65f1e2b923ff76bf6fe38e05"
	labelDesign    = "65f1e2b923ff76bf6fe38e06"
	labelBackend   = "65f1e2b923ff76bf6fe38e07"
)

const websiteSnapshot = `{"board": "` + website + `", "version": 1, "title": "Website", "card_url": "https://app.example/cards/${card.key}",
	"columns": [
		{"id": "` + listToDo + `", "name": "To do"},
		{"id": "` + listDoing + `", "name": "Doing"},
		{"id": "` + listReview + `", "name": "Review"},
		{"id": "` + listDone + `", "name": "Done", "terminal": true}],
	"people": [
		{"id": "` + userMona + `", "name": "Mona Lind"},
		{"id": "` + userRavi + `", "name": "Ravi Rao"},
		{"id": "` + userZoe + `", "name": "Zoe Park"}],
	"labels": [
		{"id": "` + labelApproved + `", "name": "Approved"},
		{"id": "` + labelCheck + `", "name": "Needs a check"},
		{"id": "` + labelDueSoon + `", "name": "Due soon"},
		{"id": "` + labelDaily + `", "name": "Daily"},
		{"id": "` + labelCompleted + `", "name": "Completed"},
		{"id": "` + labelDesign + `", "name": "Design", "group": "Category"},
		{"id": "` + labelBackend + `", "name": "Backend", "group": "Category"}]}`

// offeredActions are the application's own actions.
var offeredActions = []string{
	`{"name": "archive-card", "title": "Archive the card", "url": "https://app.example/actions/archive-card", "for_members": true}`,
	`{"name": "create-card", "title": "Create a card", "url": "https://app.example/actions/create-card", "for_members": true, "inputs": [
		{"name": "title", "title": "Title"}, {"name": "board", "title": "Board", "type": "board"}, {"name": "column", "title": "Column", "type": "column"}]}`,
}

// customer is a tenant with one declared board, as its users and its member see it.
type customer struct {
	*world
	member site
	// seen is how many of the bots' launches takeLaunches has returned.
	seen int
}

func newCustomer(t *testing.T, w *world) *customer {
	t.Helper()
	c := &customer{world: w, member: *w.site}
	var err error
	_, c.member.admin, err = api.TokenCreate(t.Context(), w.store, api.TokenParams{Name: userMona, Role: trigger.RoleMember, TenantID: tenant})
	require.NoError(t, err)
	w.app.boards = map[string]boardChange{website: decode[boardChange](t, websiteSnapshot)}
	w.call("POST board-changes", websiteSnapshot)
	for _, bot := range offeredActions {
		w.call("POST bots", bot)
	}
	c.member.call("POST bots", `{"name": "slack", "kind": "slack", "url": "https://slack.example/hook"}`)
	c.member.call("POST bots", `{"name": "webhook", "url": "https://customer.example/hook"}`)
	return c
}

// saveRule saves a member's trigger, in which BOARD stands for the board's id. The trigger must get no warning.
func (c *customer) saveRule(fields string) {
	c.t.Helper()
	rule := `{"name": "rule", ` + strings.ReplaceAll(fields, "BOARD", `"`+website+`"`) + `}`
	assert.Empty(c.t, decode[api.Subscription](c.t, c.member.call("POST subscriptions", rule)).Warnings)
}

// commit commits and sends a change, and lets the application store the results. actor may be empty.
func (c *customer) commit(actor string, edit change) {
	c.t.Helper()
	edit.Actor = actor
	c.call("POST card-changes", asJSON(c.t, c.app.commit(edit)))
	c.after(moment)
}

// addCard lets Mona create a card, and returns its key.
func (c *customer) addCard(v values) string {
	c.t.Helper()
	number := len(c.app.cards) + 1
	key := fmt.Sprintf("65f1e2b923ff76bf6fe38d%02d", number)
	card := &wholeCard{Board: website, Title: "Fix the login", DisplayName: fmt.Sprint("NW-", number), values: v}
	c.commit(userMona, change{Key: key, Create: card})
	return key
}

// expect checks the application's own copy of a card.
func (c *customer) expect(key string, want values) {
	c.t.Helper()
	have := c.app.card(key).values
	assert.Equal(c.t, want.Column, have.Column, "the column of %s", key)
	assert.ElementsMatch(c.t, want.Labels, have.Labels, "the labels of %s", key)
	assert.ElementsMatch(c.t, want.Assignees, have.Assignees, "the assignees of %s", key)
	assert.Equal(c.t, want.Due, have.Due, "the due date of %s", key)
}

// takeLaunches returns the launches since the last call, other than the feed's. All must be the bot's.
func (c *customer) takeLaunches(bot string) (launches []trigger.LaunchBody) {
	c.t.Helper()
	for _, body := range c.agentLaunches()[c.seen:] {
		launch := decode[trigger.LaunchBody](c.t, body)
		require.Equal(c.t, bot, launch.Bot.Name)
		launches = append(launches, launch)
	}
	c.seen += len(launches)
	return launches
}

// awaitMorning lets time pass until just after 9:10 in Tokyo. Virtual time starts there at 9:00 on Saturday, January 1, 2000.
// It returns the feed's launches.
func (c *customer) awaitMorning() []string {
	c.t.Helper()
	return c.after(time.Until(time.Date(2000, 1, 1, 0, 11, 0, 0, time.UTC)))
}
