package cards

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
)

type cardsEditCmd struct {
	CardFlags
	Title     string      `env:"-" help:"The new title." placeholder:"TEXT"`
	BlockedBy input.Names `env:"-" help:"The cards that have to be finished first. It replaces the list; an empty value clears it." placeholder:"CARD"`
	Link      []string    `env:"-" sep:"none" help:"A link. Repeat it for more. It replaces the list; an empty value clears it." placeholder:"LINK"`
	dueFlag
	TextFlags
	call.OutputFlag
	call.APIFlags
}

// Run edits a card.
func (c *cardsEditCmd) Run(ctx context.Context, std output.Streams) error {
	body := output.Item{}
	output.Given(body, "title", c.Title, c.Title != "")
	output.Given(body, "blocked_by", c.BlockedBy, c.BlockedBy != nil)
	output.Given(body, "links", slices.DeleteFunc(c.Link, func(l string) bool { return l == "" }), c.Link != nil)
	if err := cmp.Or(c.set(body), c.setDue(body)); err != nil {
		return err
	}
	if len(body) == 0 {
		return errors.New("nothing to change: pass --title, --body or --body-file, or --due, --blocked-by or --link")
	}
	return c.of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		path := c.Path("cards", c.ID)
		var before output.Item
		if c.ForPeople() {
			_, _ = a.Get(ctx, path, nil, &before) // it only chooses the message, so the edit reports any error
		}
		var text json.RawMessage
		if _, err := a.Do(ctx, client.Request{Method: http.MethodPatch, Path: path, Body: body}, &text); err != nil {
			return c.missing(err)
		}
		after, err := output.DecodeItem(text)
		if err != nil {
			return err
		}
		fields := slices.Collect(maps.Keys(body))
		return c.Done(a, text, "card %s %s", view.CardName(after), resource.EditResult(before, after, fields...))
	})
}
