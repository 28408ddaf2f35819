package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// boardOnlyReport adds to a response which parts of the request's changes stay on the board.
type boardOnlyReport struct {
	response huma.Context
	reader   *writestate.Reader
	notes    []string
}

type boardOnlyKey struct{}

// reportsBoardOnly marks an operation that changes cards. The caller has to ask for the report, because it costs reads.
func reportsBoardOnly(o *huma.Operation) {
	o.Parameters = append(o.Parameters, &huma.Param{
		Name: client.BoardOnlyHeader, In: "header",
		Schema:      &huma.Schema{Type: huma.TypeString, MaxLength: new(len(client.ReportBoardOnly)), Enum: []any{client.ReportBoardOnly}},
		Description: "the response then has this header once for each part of the change that does not reach the card's tracker, with the reason",
	})
	mark(o, "board_only", true)
}

// withBoardOnlyReport gives such a request the report for which it asks.
func (a *API) withBoardOnlyReport(api huma.API) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		switch asked := ctx.Header(client.BoardOnlyHeader); {
		case asked == "", ctx.Operation().Metadata["board_only"] != true:
			next(ctx)
		case asked == client.ReportBoardOnly:
			next(huma.WithValue(ctx, boardOnlyKey{}, &boardOnlyReport{response: ctx, reader: writestate.NewReader(a.Store, ctx.Param("tenant"))}))
		default:
			_ = huma.WriteErr(api, ctx, http.StatusUnprocessableEntity, invalid, tracker.Fieldf("header."+client.BoardOnlyHeader, "must be %s", client.ReportBoardOnly))
		}
	}
}

// shareBoard gives the request's report, if it has one, a board that the request has read.
func shareBoard(ctx context.Context, board *tracker.Board) {
	if report, asked := ctx.Value(boardOnlyKey{}).(*boardOnlyReport); asked {
		report.reader.UseBoard(board)
	}
}

// noteBoardOnly adds a stored change to the request's report, if it has one.
func (a *API) noteBoardOnly(ctx context.Context, changed tracker.Changed) {
	report, asked := ctx.Value(boardOnlyKey{}).(*boardOnlyReport)
	if !asked || changed.Event == nil {
		return
	}
	notes, err := report.reader.Notes(ctx, changed.Card, changed.Event)
	if err != nil { // the change is stored, so the request must succeed
		a.Logger.Warn().Err(err).Msg("API: the response does not say whether a change stays on the board")
	}
	for _, note := range notes {
		if !slices.Contains(report.notes, note) {
			report.notes = append(report.notes, note)
			report.response.AppendHeader(client.BoardOnlyHeader, note)
		}
	}
}
