package web

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// cardsPerStep is how many cards one step of a board's deletion deletes.
const cardsPerStep = 100

// boardContents is what goes with a board, and what prevents deleting it.
type boardContents struct {
	name      string
	cards     int
	triggers  []string
	obstacles []string
	// after is the cursor of the cards that the deletion has yet to reach.
	after string
}

func (c *call) boardContents() (*boardContents, error) {
	b := &boardContents{name: c.PathValue("board")}
	var view api.BoardView
	if _, err := c.api.Get(c.Context(), c.path("boards", b.name, "view"), nil, &view); err != nil {
		return nil, err
	}
	for i := range view.Columns {
		b.cards += view.Columns[i].Count
	}
	triggers, err := c.triggersByTitle()
	if err != nil {
		return nil, err
	}
	for i := range triggers {
		// One that still refers to a deleted board of this name is not this board's.
		if t := &triggers[i]; t.On.BoardID == b.name && !slices.Contains(t.Dangling, "on.board") {
			b.triggers = append(b.triggers, t.Name)
		}
	}
	hooks, err := all[api.Hook](c, "hooks")
	if err != nil {
		return nil, err
	}
	for i := range hooks {
		if h := &hooks[i]; h.BoardID == b.name {
			b.obstacles = append(b.obstacles, fmt.Sprintf("The connection %s brings issues from %s to this board. Disconnect it first, under Connections in the account menu.", h.Name, h.Title()))
		}
	}
	projections, err := all[api.Projection](c, "projections")
	for i := range projections {
		if p := &projections[i]; !p.Disabled && (p.FromBoardID == b.name || p.ToBoardID == b.name) {
			b.obstacles = append(b.obstacles, fmt.Sprintf("A projection mirrors the cards of %s on %s. Delete it first: `triggerd projections delete %s`", p.FromBoardID, p.ToBoardID, p.Name))
		}
	}
	return b, err
}

// boardDeleteAsk says what is lost with a board.
func (p *Pages) boardDeleteAsk(c *call) (*page, error) {
	b, err := c.boardContents()
	if err != nil {
		return nil, err
	}
	ask := &confirmation{Question: "Delete the board " + b.name + "?", Effects: b.obstacles, Back: c.to("boards", b.name)}
	if len(b.obstacles) > 0 {
		return c.confirm(ask), nil
	}
	if b.cards > 0 {
		ask.Effects = append(ask.Effects, "This deletes "+wording.Plural(b.cards, "card")+", with all comments. Queued launches won’t start, and runs in progress are not stopped. Issues on a tracker stay.")
	}
	if len(b.triggers) > 0 {
		ask.Effects = append(ask.Effects, "This deletes the board’s "+wording.Plural(len(b.triggers), "trigger")+": "+strings.Join(c.titles().ofEach(b.triggers), ", ")+". Bots stay.")
	}
	ask.Effects = append(ask.Effects, "Deleting the board and its columns can’t be undone.")
	ask.Button = "Delete " + b.name
	return c.confirm(ask), nil
}

// boardDelete deletes a board's triggers, so that they don't fire, then its cards, and then the board.
// After an interruption, repeating it does the rest.
func (p *Pages) boardDelete(c *call) (string, error) {
	b, err := c.boardContents()
	if err != nil {
		return "", err
	}
	if len(b.obstacles) > 0 || !c.PostForm.Has("shown") {
		return "", formConflict("nothing was deleted, because the board has changed in the meantime")
	}
	t := &task{ID: "board-" + b.name, Doing: "Deleting the board " + b.name, Total: b.cards, Again: c.to("boards", b.name, "delete")}
	t.Progress = cardsDeleted(t)
	progress := taskAddress(c.to("attention"), t.ID)
	finished, err := p.startTask(c, t, b.deleteSome)
	if !finished {
		return progress, err
	}
	c.say(t.Result)
	return c.to("boards"), err
}

func cardsDeleted(t *task) string {
	return fmt.Sprintf("%d of %s", t.Done, wording.Plural(max(t.Done, t.Total), "card"))
}

// deleteSome is a step of the deletion.
func (b *boardContents) deleteSome(c *call, t *task) error {
	for ; len(b.triggers) > 0; b.triggers = b.triggers[1:] {
		if err := c.remove(nil, "subscriptions", b.triggers[0]); err != nil {
			return err
		}
	}
	var cards api.Page[api.ListedCard]
	if _, err := c.api.Get(c.Context(), c.path("cards"), url.Values{"board": {b.name}, "limit": {strconv.Itoa(cardsPerStep)}, "after": {b.after}}, &cards); err != nil {
		return err
	}
	for i := range cards.Items {
		if err := c.remove(nil, "cards", cards.Items[i].ID); err != nil {
			return err
		}
		t.Done++
		t.Progress = cardsDeleted(t)
	}
	if cards.Next != "" {
		b.after = cards.Next
		return nil
	}
	var deleted api.Deleted
	if err := c.remove(&deleted, "boards", b.name); err != nil {
		return err
	}
	t.Result = "The board " + b.name + " was deleted."
	if len(deleted.Dangling) > 0 {
		t.Result += " " + deleted.Dangling[0].Name + " still refers to it, and needs an edit."
	}
	return nil
}

// remove deletes something of the tenant, unless it is gone already.
func (c *call) remove(out any, segments ...string) error {
	_, err := c.api.Do(c.Context(), client.Request{Method: http.MethodDelete, Path: c.path(segments...)}, out)
	if isStatus(err, http.StatusNotFound) {
		return nil
	}
	return err
}

// formConflict returns an error that a form shows above its fields.
func formConflict(detail string) error {
	return &client.Error{Status: http.StatusConflict, Problem: true, Detail: detail}
}
