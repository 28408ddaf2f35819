package api

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"strconv"

	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SentRequest is a launch as its bot got it. It lacks what is secret: the signature, headers with the
// bot's secret, and the URL to which the bot reports.
type SentRequest struct {
	Method  string            `json:"method,omitempty" doc:"absent for POST"`
	URL     string            `json:"url,omitempty" doc:"absent if the bot fetches its launches, or if it was edited after a request that was not recorded"`
	Headers map[string]string `json:"headers,omitempty"`
	Body    string            `json:"body"`
}

// addExchanges adds what a launch has recorded. Only a caller who may edit the bot of an exchange gets its bodies
// (W38, recorded requests).
func (a *API) addExchanges(ctx context.Context, row *trigger.Effect, out *EffectDetail) error {
	bots, err := a.botsOfLaunch(ctx, row)
	if err != nil {
		return err
	}
	for _, x := range row.Exchanges {
		if !mayEditBot(ctx, bots[x.BotID]) {
			x.Request = ""
			x.Response = ""
			out.BodiesHidden = true
		}
		out.Exchanges = append(out.Exchanges, x)
	}
	out.Request, err = sentRequest(row, bots[row.BotID])
	return err
}

// botsOfLaunch returns the row's bot and those of its exchanges, by id. A deleted bot is nil.
func (a *API) botsOfLaunch(ctx context.Context, row *trigger.Effect) (map[string]*trigger.Bot, error) {
	bots := map[string]*trigger.Bot{}
	if storedBody(row) != "" {
		bots[row.BotID] = nil
	}
	for i := range row.Exchanges {
		bots[row.Exchanges[i].BotID] = nil
	}
	for id := range bots {
		switch bot, err := a.Store.Bots().Get(ctx, row.TenantID, id); {
		case err == nil:
			bots[id] = bot
		case !errors.Is(err, tracker.ErrNotFound):
			return nil, err
		}
	}
	return bots, nil
}

// storedBody returns the body that a row keeps for its retries, or "".
func storedBody(row *trigger.Effect) string {
	if row.Rendered == "" && row.Plan != nil {
		return row.Plan.Body
	}
	return row.Rendered
}

// latestExchange returns the record of the row's latest request; nil if that request has none.
func latestExchange(row *trigger.Effect) *trigger.Exchange {
	if len(row.Exchanges) == 0 {
		return nil
	}
	x := &row.Exchanges[len(row.Exchanges)-1]
	failedSince := len(row.Errors) > 0 && row.Errors[len(row.Errors)-1].At.After(x.At)
	acceptedSince := !x.Accepted && row.AcceptedAt().After(x.At)
	if x.Generation != row.Generation || failedSince || acceptedSince {
		return nil
	}
	return x
}

// unrecordedExchange describes the row's latest request by its bot; nil if the bot was edited since. Earlier releases
// have no records, and return these fields. bot may be nil.
func unrecordedExchange(row *trigger.Effect, bot *trigger.Bot) *trigger.Exchange {
	if bot == nil || bot.KindOf() != trigger.BotHTTP || bot.UpdatedAt.After(row.ClaimedAt) {
		return nil
	}
	lastFailed := len(row.Errors) > 0 && row.AcceptedAt().IsZero()
	if lastFailed && bot.UpdatedAt.After(row.Errors[len(row.Errors)-1].At) { // a later claim may have sent nothing
		return nil
	}
	x := launch.Addressed(&bot.BotSpec, row.URLValues)
	x.Attempt = row.Attempts
	x.Generation = row.Generation
	return x
}

// getsDefaultBody reports whether a bot receives a stored trigger.LaunchBody as it is. bot may be nil.
func getsDefaultBody(bot *trigger.Bot) bool {
	if bot == nil || bot.Body != "" || !bot.SendsBody() {
		return false
	}
	kind := bot.KindOf()
	return kind == trigger.BotHTTP || kind == trigger.BotPull || kind == trigger.BotAMQP
}

// sentRequest returns the latest request of a launch, if it had the default body and the row has kept that. If the
// address is unknown, it has only the body. bot may be nil.
func sentRequest(row *trigger.Effect, bot *trigger.Bot) (*SentRequest, error) {
	x := latestExchange(row)
	if x == nil {
		x = unrecordedExchange(row, bot)
	}
	isDefault := getsDefaultBody(bot)
	if x != nil {
		isDefault = !x.CustomBody
	}
	body := trigger.LaunchBody{}
	_ = json.Unmarshal([]byte(storedBody(row)), &body)
	if !isDefault || row.Attempts == 0 || body.EffectID != row.ID {
		return nil, nil
	}
	body.ReportURL = ""
	text, err := body.JSON()
	if err != nil {
		return nil, err
	}
	if compact := body.State != nil && body.Card == nil; compact { // encoding has added the fields that it omits
		text = storedBody(row)
	}
	if x == nil {
		return &SentRequest{Body: text}, nil
	}
	out := &SentRequest{URL: x.URL, Headers: map[string]string{
		launch.HeaderIdempotencyKey: row.IdempotencyKey(), launch.HeaderAttempt: strconv.Itoa(x.Attempt), launch.HeaderGeneration: strconv.Itoa(x.Generation),
	}}
	if x.Method != http.MethodPost {
		out.Method = x.Method
	}
	if (&trigger.BotSpec{Method: x.Method}).SendsBody() {
		out.Body = text
		out.Headers["Content-Type"] = "application/json"
	}
	maps.Copy(out.Headers, x.Headers)
	return out, nil
}
