package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/engine/runs"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// runRights has the operations that a run may call for its own card, and the right that each needs.
var runRights = map[string]trigger.Right{
	"get-card": trigger.RightRead, "list-comments": trigger.RightRead, "get-comment": trigger.RightRead,
	"move-card": trigger.RightMove, "label-card": trigger.RightLabel, "create-comment": trigger.RightComment,
}

type runKey struct{}

// callingRun returns the run that makes the call with its own credential, or nil.
func callingRun(ctx context.Context) *runs.Credential {
	run, _ := ctx.Value(runKey{}).(*runs.Credential)
	return run
}

// bearerRun returns what follows trigger.ReportPath, if the bearer token is a report URL.
func bearerRun(header string) (string, bool) {
	scheme, url, _ := strings.Cut(header, " ")
	url = strings.TrimSpace(url)
	server, _, ok := trigger.SplitReportURL(url)
	return strings.TrimPrefix(url, server+trigger.ReportPath), ok && strings.EqualFold(scheme, "Bearer")
}

// asRun returns the call as that of the run's bot. If the run may not make it, the error is a
// huma.StatusError.
func (a *API) asRun(ctx huma.Context, credential string) (huma.Context, error) {
	path, claim, _ := strings.Cut(credential, "?claim=")
	signer, ok := a.Sealer.(trigger.Signer)
	if !ok {
		return nil, huma.Error401Unauthorized(callerRefused)
	}
	links := &trigger.ReportLinks{Signer: signer}
	tenantID, effectID, generation, ok := links.Run(path)
	claim, claimed := links.Claim(path, claim)
	if !ok || !claimed {
		return nil, huma.Error401Unauthorized("the report URL is not valid: use the launch's report_url unchanged")
	}
	run, err := a.Runs.Credential(ctx.Context(), tenantID, effectID, generation, claim)
	if errors.Is(err, trigger.ErrStop) {
		return nil, huma.Error401Unauthorized("the run is over, so its report URL is no longer valid")
	}
	if err != nil {
		return nil, err
	}
	why, err := a.refuseRun(ctx, run)
	if err != nil {
		return nil, err
	}
	if why != "" {
		a.refused.Info().Str("tenant", tenantID).Str("effect", effectID).Str("operation", ctx.Operation().OperationID).Msg("API: a call was denied for its run")
		return nil, huma.NewError(http.StatusForbidden, why)
	}
	token := &trigger.Token{ID: "run:" + run.Row.IdempotencyKey(), Name: run.Bot.Name(), Role: trigger.RoleBot, TenantID: tenantID, BotID: run.Bot.ID}
	return huma.WithValue(huma.WithValue(ctx, tokenKey{}, token), runKey{}, run), nil
}

// refuseRun returns why the run may not make the call; "" if it may. It does not reveal whether
// another card exists.
func (a *API) refuseRun(ctx huma.Context, run *runs.Credential) (why string, err error) {
	row := run.Row
	right, known := runRights[ctx.Operation().OperationID]
	switch {
	case !known:
		return "a run may only read, move, label and comment on its own card: anything else requires a token", nil
	case row.CardID == "":
		return "this run has no card, and may not use another one", nil
	case !run.Bot.Allows(right):
		return lacksRight(run, right), nil
	case row.Stopping() && (right == trigger.RightMove || right == trigger.RightLabel):
		return "the run was asked to stop, and may no longer move or label its card", nil
	}
	notOwn := "a run may use only its own card, " + row.Event.Card
	if ctx.Param("tenant") != row.TenantID {
		return notOwn, nil
	}
	var card *tracker.Card
	ids, err := a.cardsOf(row.TenantID).ids(ctx.Context(), cardParam, []string{ctx.Param(cardParam)})
	if err == nil {
		card, err = a.Board.CardGet(ctx.Context(), row.TenantID, ids[0])
	}
	_, badName := errors.AsType[*tracker.FieldError](err)
	if badName || errors.Is(err, tracker.ErrNotFound) || err == nil && !run.Owns(card) {
		return notOwn, nil
	}
	return "", err
}

// lacksRight says that the run's bot lacks a right.
func lacksRight(run *runs.Credential, right trigger.Right) string {
	return fmt.Sprintf("runs of the bot %s lack the right %q: add it to the bot's field may", run.Bot.Name(), right)
}

// readable returns a card as the caller may read it. A run gets no unapproved text (W15, outsiders).
func (a *API) readable(ctx context.Context, card *tracker.Card) (*tracker.Card, error) {
	card = visibleCard(ctx, card)
	if run := callingRun(ctx); run != nil {
		return a.Runs.ApprovedCard(ctx, run, card)
	}
	return card, nil
}

// readableEffect is readable for an effect of such a card. Its event may have a title that nobody has approved.
func readableEffect(ctx context.Context, row *trigger.Effect, card *tracker.Card) Effect {
	e := newEffect(visibleRow(ctx, row))
	if callingRun(ctx) != nil && !card.TextAuthor().IsZero() {
		e.Title = card.Title
	}
	return e
}
