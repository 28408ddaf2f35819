package api

import (
	"context"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// BoardView is a board with its cards, and what starts there.
type BoardView struct {
	Name     string         `json:"name"`
	Columns  []BoardColumn  `json:"columns"`
	Triggers []BoardTrigger `json:"triggers" doc:"the enabled triggers that cards of the board can fire, by name"`
	Seq      int64          `json:"seq" doc:"the latest event in the log when the board was read; stream-events after it returns what has changed since"`
	Sums     ops.BoardSums  `json:"sums" doc:"launches for cards of the board, at most 500 of each kind"`
	Partial  bool           `json:"partial,omitempty" doc:"with text: the search stopped early, and more cards may match"`

	Declared bool   `json:"declared,omitempty" doc:"an application owns the board"`
	Title    string `json:"title,omitempty" doc:"what people call the board, if it has a title"`

	TerminalLabels []string `json:"terminal_labels,omitempty" doc:"the ids of the labels that finish a card"`
}

// BoardColumn is a column with its cards.
type BoardColumn struct {
	tracker.Column
	Retired  bool        `json:"retired,omitempty" doc:"the application has removed the column, which still has cards"`
	Count    int         `json:"count" doc:"how many cards it has, capped at 10000"`
	Cards    []BoardCard `json:"cards" doc:"by position. If there are too many: the latest of a terminal column, the first of others, and those that run or need a person"`
	Triggers []string    `json:"triggers" doc:"the triggers that name the column"`
}

// BoardTrigger is a subscription as a board shows it.
type BoardTrigger struct {
	config.Named
	trigger.SubscriptionSpec
	OnHold     bool `json:"on_hold,omitempty" doc:"its launches wait because it or its bot is paused"`
	Everywhere bool `json:"everywhere,omitempty" doc:"it names no column that cards enter"`
}

// BoardCard is a card as a board shows it.
type BoardCard struct {
	CardHead
	Run    *Effect      `json:"run,omitempty" doc:"the card's launch in progress, or else its latest"`
	RunURL string       `json:"run_url,omitempty" doc:"the latest link that a run of the card has reported, such as a pull request"`
	Lacks  *ops.Lacking `json:"lacks,omitempty" doc:"instead of a run: the column's trigger that would fire if the card had the right labels"`
}

func (a *API) registerBoardView(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/boards/{name}/view", func(ctx context.Context, in *struct {
		ResourceInput
		Cards  []string `query:"cards" maxItems:"100" doc:"show only the cards with these ids; launches are then counted only with sums"`
		Sums   bool     `query:"sums" doc:"with cards: count the board's launches too"`
		Text   string   `query:"text" maxLength:"255" doc:"only cards with this text in the title, up to 200; case is ignored"`
		Search string   `query:"search" maxLength:"255" doc:"only cards with each of these words in the title, the name, a label or an assignee, up to 200; case is ignored"`
		Long   string   `query:"long" maxLength:"64" pattern:"^[A-Za-z0-9_-]*$" doc:"a column for which up to 1000 cards are shown instead of 100"`
	},
	) (*one[BoardView], error) {
		v, err := a.explainer.BoardView(ctx, ops.BoardViewParams{TenantID: in.Tenant, BoardID: in.Name, Text: in.Text, Search: in.Search, Long: in.Long, CardIDs: in.Cards, Sums: in.Sums})
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[BoardView]{newBoardView(v)}, nil
	}, named("view-board", "Get a board with its cards, their latest runs, and the triggers that listen on each column."), newCallLimit(8, false).apply)
}

// ChangeResult is what came of a change.
type ChangeResult struct {
	Read    bool     `json:"read" doc:"whether the change has been matched yet, which takes a moment. Also false if the change is too old to tell"`
	Effects []Effect `json:"effects"`
}

func (a *API) registerChanges(api *routeTable) {
	onGet(api, "/v1/tenants/{tenant}/cards/{card}/changes/{rev}", func(ctx context.Context, in *struct {
		CardInput
		Rev int64 `path:"rev" minimum:"1" doc:"the card's revision after the change, from the response to that change"`
	},
	) (*one[ChangeResult], error) {
		came, err := a.explainer.Came(ctx, in.Tenant, in.Card, in.Rev)
		if err != nil {
			return nil, a.fail(err)
		}
		out := ChangeResult{Read: came.Read, Effects: []Effect{}}
		for i := range came.Rows {
			out.Effects = append(out.Effects, newEffect(&came.Rows[i]))
		}
		return &one[ChangeResult]{out}, nil
	}, named("get-change", "Get the triggers fired by the change that gave the card this revision."))
}

func newBoardView(v *ops.BoardView) BoardView {
	out := BoardView{Name: v.Board.Name(), Columns: make([]BoardColumn, len(v.Columns)), Triggers: []BoardTrigger{}, Seq: v.Seq, Sums: v.Sums, Partial: v.Partial}
	out.Title = v.Board.OwnTitle
	if out.Declared = v.Board.IsDeclared(); out.Declared {
		out.Title = v.Board.Declared.Title
		out.TerminalLabels = v.Board.Declared.TerminalLabels
	}
	for _, t := range v.Triggers {
		spec := config.Shown(t.SubscriptionSpec)
		spec.Args = nil
		spec.Vars = nil
		out.Triggers = append(out.Triggers, BoardTrigger{config.Named{Name: t.Name()}, spec, t.OnHold, t.Everywhere})
	}
	for i := range v.Columns {
		c := &v.Columns[i]
		column := BoardColumn{Column: c.Column, Retired: c.Retired, Count: c.Count, Cards: make([]BoardCard, len(c.Cards)), Triggers: []string{}}
		for _, t := range c.Triggers {
			column.Triggers = append(column.Triggers, t.Name())
		}
		for j := range c.Cards {
			column.Cards[j] = newBoardCard(&c.Cards[j])
		}
		out.Columns[i] = column
	}
	return out
}

func newBoardCard(c *ops.CardView) BoardCard {
	out := BoardCard{CardHead: newCardHead(&c.Card), Lacks: c.Lacks, RunURL: c.RunURL}
	if c.Run != nil {
		out.Run = new(newEffect(c.Run))
	}
	return out
}
