package api

import (
	"context"
	"errors"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The practice board and its trigger.
const (
	practiceBoard   = "practice"
	practiceTrigger = "say-hello"
)

// practiceFile describes what the practice board needs.
const practiceFile = `boards:
  - name: ` + practiceBoard + `
    columns:
      - {id: backlog, name: Backlog}
      - {id: ready, name: Ready}
      - {id: in-progress, name: In progress}
      - {id: review, name: Review}
      - {id: done, name: Done, terminal: true}
bots: [{name: echo, kind: echo}]
subscriptions:
  - name: ` + practiceTrigger + `
    on: {board: ` + practiceBoard + `, to: ready}
    bot: echo
    args: {question: "Who should I say hello to?"}
    on_leave: stop
    then:
      started: {move: in-progress}
      succeeded: {move: review, comment: "Ready for review: ${run.text}"}
`

// Practice is a board to practise on.
type Practice struct {
	Board string `json:"board"`
	Card  string `json:"card" doc:"the name of the card to move to the column ready"`
}

func (a *API) registerPractice(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/practice", func(ctx context.Context, in *struct {
		TenantInput
		Body *noBody
	},
	) (*one[Practice], error) {
		return a.practice(ctx, in.Tenant)
	}, named("start-practice", "Create a practice board with a card, a trigger, and a built-in bot that asks a question. Existing resources are not changed."), smallBody)
}

// practice creates what is missing. The subscription comes last of what the file has. So if it is
// there, so was all the rest, and people may have changed that since.
func (a *API) practice(ctx context.Context, tenantID string) (*one[Practice], error) {
	sub, err := a.Store.Subscriptions().Get(ctx, tenantID, practiceTrigger)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, a.fail(err)
	}
	board, err := a.Store.Boards().Get(ctx, tenantID, practiceBoard)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, a.fail(err)
	}
	if board.IsDeclared() {
		return nil, huma.Error409Conflict("the practice board needs the name " + practiceBoard + ", which an application's board has")
	}
	if sub == nil || board == nil || sub.On.BoardID != board.ID {
		if err := a.applyAdditions(ctx, tenantID, "the practice board", practiceFile); err != nil {
			return nil, err
		}
		if board, err = a.Store.Boards().Get(ctx, tenantID, practiceBoard); err != nil {
			return nil, a.fail(err)
		}
	}
	card, err := a.ensureCard(ctx, board, "", CardBody{
		Title: "Say hello",
		Body:  "Move this card to Ready. The bot echo starts, asks you a question, and moves the card to Review.",
	})
	if err != nil {
		return nil, err
	}
	return &one[Practice]{Practice{practiceBoard, card.Body.Name}}, nil
}

// applyAdditions applies a built-in file, unless that would change an existing resource. what names the file in the error.
func (a *API) applyAdditions(ctx context.Context, tenantID, what, file string) error {
	body := &ApplyBody{File: file, DryRun: true, Unmanaged: true}
	plan, err := a.apply(ctx, tenantID, body)
	if err != nil {
		return err
	}
	var others []string
	for _, c := range plan.Body.Changes {
		if c.Action == apply.Updated {
			others = append(others, c.Kind+" "+c.Name)
		}
	}
	if len(others) > 0 {
		return huma.Error409Conflict(what + " needs names that you use for something else: " + strings.Join(others, ", "))
	}
	body.DryRun = false
	_, err = a.apply(ctx, tenantID, body)
	return err
}

// ensureCard creates a card in a board's first column. The key determines the card's id, so that there is one such card.
func (a *API) ensureCard(ctx context.Context, board *tracker.Board, key string, body CardBody) (*made[Card], error) {
	if len(board.Columns) == 0 { // it is being deleted
		return nil, huma.Error409Conflict("the board " + board.Name() + " has no columns")
	}
	id := uuid.NewSHA1(uuid.NameSpaceURL, []byte("triggerd:"+board.TenantID+"/"+board.ID+key)).String()
	body.Board = board.Name()
	body.Column = board.Columns[0].ID
	return a.cardMake(ctx, board.TenantID, id, true, &body)
}
