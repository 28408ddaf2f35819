package pages_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// cardPath returns the path of triggerd's copy of a card.
func (k *kanban) cardPath(t *testing.T, title string) string {
	t.Helper()
	for _, card := range k.data(t).Cards {
		if card.Title == title {
			return "/v1/tenants/" + k.team + "/cards/key:" + card.ID
		}
	}
	require.FailNow(t, "no such card", title)
	return ""
}

// awaitInTriggerd waits until triggerd's copy of a card has a version.
func (k *kanban) awaitInTriggerd(t *testing.T, title string, version int64) {
	t.Helper()
	wait.Until(t, "the change of "+title, func() bool {
		var card api.Card
		_, err := k.api(t).Get(t.Context(), k.cardPath(t, title), nil, &card)
		return err == nil && card.Version >= version
	})
}

// addLabel changes a card in triggerd, as a rule does.
func (k *kanban) addLabel(t *testing.T, title, label string) {
	t.Helper()
	require.NoError(t, k.api(t).Post(t.Context(), k.cardPath(t, title)+"/labels", map[string][]string{"add": {label}}, nil))
}

func (k *kanban) addRule(t *testing.T, rule string) {
	t.Helper()
	require.NoError(t, k.api(t).Post(t.Context(), "/v1/tenants/"+k.team+"/subscriptions", json.RawMessage(rule), nil))
}

// seededBoard returns the id of the seeded board, and that of its first label.
func (k *kanban) seededBoard(t *testing.T) (board, bug string) {
	t.Helper()
	var data struct {
		Boards []struct {
			ID     string `json:"_id"`
			Labels []struct {
				ID string `json:"_id"`
			}
		}
	}
	k.read(t, "/teams/"+k.team+"?user="+k.user, &data)
	return data.Boards[0].ID, data.Boards[0].Labels[0].ID
}

const (
	inToDo   = ".list:nth-child(1) .card"
	inDoing  = ".list:nth-child(2) .card"
	inReview = ".list:nth-child(3) .card"
	inDone   = ".list:nth-child(4) .card"
)

func TestTheKanbanPageShowsResultsWithoutDisturbingItsUser(t *testing.T) {
	t.Parallel()
	k := startKanban(t)
	board, bug := k.seededBoard(t)
	k.addRule(t, `{"name": "finish", "on": {"board": "`+board+`", "to": "Done"}, "do": {"add_labels": ["Completed"], "comment": "Finished."}}`)
	p := browser.Open(t, k.appURL)
	p.See(".card", "Write the pricing page")
	p.CheckAccessibleInEachLook()
	p.CheckWidth()

	// A result arrives during a drag, and waits for its end.
	drag := p.Lift(".card", "Speed up the search")
	p.Eval(`import("/page/team.js").then(({changes}) => {
		changes.addEventListener("change", () => document.body.classList.add("received"))
		document.body.classList.add("listening")
	})`)
	p.See("body.listening", "")
	k.addLabel(t, "Draw the new icons", "high")
	p.See("body.received", "")
	p.See(".card.lifted", "Speed up the search")
	drag.Over(".list h3", "Done")
	drag.Drop()
	p.See(inDoing, "Draw the new icons Design High priority")
	p.See(inDone, "Speed up the search Medium priority Completed #4 · 1 comment")

	// Results arrive while a dialog is open, and saving keeps them.
	p.Click(".card", "Write the pricing page")
	p.CheckAccessibleInEachLook()
	p.Click("dialog label", "Design")
	p.Fill("Title", "Write the price")
	k.addLabel(t, "Write the pricing page", "completed")
	k.addLabel(t, "Write the pricing page", bug)
	p.See(inToDo, "Write the pricing page Bug Low priority Completed")
	p.Type(" list")
	p.Press("Enter")
	p.See(inToDo, "Write the price list Bug Design Low priority Completed")

	// The keyboard moves a card too.
	p.Focused(".card button", "Write the price list")
	for _, list := range []string{inDoing, inReview} {
		p.Eval(`document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowRight", shiftKey: true, bubbles: true}))`)
		p.Focused(list+" button", "Write the price list")
	}
	p.Press("Enter")
	p.Fill("Your comment", "Looks good")
	p.Eval(`const button = document.querySelector(".comments button"); button.click(); button.click()`)
	p.See("dialog li", "Looks good")
	p.Go(k.appURL)
	p.See(inReview, "Write the price list")
	posted := slices.DeleteFunc(k.data(t).Comments, func(c struct{ Text string }) bool { return c.Text != "Looks good" })
	require.Len(t, posted, 1, "a double click posts one comment")
}

func TestTheKanbanPageEditsABoardInDialogs(t *testing.T) {
	t.Parallel()
	k := startKanban(t)
	p := browser.Open(t, k.appURL)
	p.Allow("422")
	submit := func(text string) {
		p.Click("dialog .buttons button:not([type=button])", text)
		p.Gone("dialog", "")
	}

	p.Click("button", "Add a card")
	p.Fill("Title", " ")
	p.Press("Enter")
	p.See("dialog .failure", "the card needs a title")
	p.Fill("Title", "Order <b>stickers</b>")
	submit("Add")
	p.See(inToDo, "Order <b>stickers</b>")

	p.Click("button", "Edit the board")
	p.CheckAccessible()
	p.Fill("Name of the label", "Defect")
	submit("Save")
	p.See(inToDo, "Fix the login on Safari Defect")

	p.Click("button", "Edit the list To do")
	p.Fill("Name", "Inbox")
	p.Fill("Move all its cards to", "Doing")
	submit("Save")
	p.Count(4, inDoing)
	p.Click("button", "Edit the list Inbox")
	p.Click("dialog button", "Delete…")
	p.See("dialog", "Delete Inbox?")
	submit("Delete")
	p.Count(3, ".list")
}
