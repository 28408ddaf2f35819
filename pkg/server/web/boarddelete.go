package web

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
)

// deleteCardsFor limits how long one request deletes cards, so that no proxy times out.
const deleteCardsFor = 25 * time.Second

// boardContents is what goes with a board, and what prevents deleting it.
type boardContents struct {
	name      string
	cards     int
	triggers  []string
	obstacles []string
}

// summary identifies what a confirmation has listed.
func (b *boardContents) summary() string { return fmt.Sprint(b.cards, b.triggers) }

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
	ask.Hidden = map[string]string{"contents": b.summary()}
	return c.confirm(ask), nil
}

// boardDelete deletes a board's triggers, so that they don't fire, then its cards, and then the board.
// After an error, repeating it does the rest.
func (p *Pages) boardDelete(c *call) (string, error) {
	b, err := c.boardContents()
	if err != nil {
		return "", err
	}
	if len(b.obstacles) > 0 || c.PostForm.Get("contents") != b.summary() {
		return "", formConflict("nothing was deleted, because the board has changed in the meantime")
	}
	for _, name := range b.triggers {
		if err := c.remove(nil, "subscriptions", name); err != nil {
			return "", err
		}
	}
	cards, err := allAt[api.ListedCard](c, c.path("cards"), url.Values{"board": {b.name}, "limit": {"100"}})
	if err != nil {
		return "", err
	}
	until := time.Now().Add(deleteCardsFor)
	for i := range cards {
		if time.Now().After(until) {
			return "", formConflict(wording.Plural(i, "card") + " deleted so far. Confirm again to continue")
		}
		if err := c.remove(nil, "cards", cards[i].ID); err != nil {
			return "", err
		}
	}
	var deleted api.Deleted
	err = c.remove(&deleted, "boards", b.name)
	text := "The board " + b.name + " was deleted."
	if len(deleted.Dangling) > 0 {
		text += " " + deleted.Dangling[0].Name + " still refers to it, and needs an edit."
	}
	c.say(text)
	return c.to("boards"), err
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
