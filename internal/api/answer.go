package api

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// AnswerBody is the answer to a run's question.
type AnswerBody struct {
	Text     string `json:"text" minLength:"1" maxLength:"4096" format:"multiline"`
	Question string `json:"question,omitempty" maxLength:"32768" format:"multiline" doc:"the question that you have read: run.detail, or else run.text; the answer is rejected if the run has asked another one since"`
}

// Answered is an answer that a run has been given.
type Answered struct {
	ID     string `json:"id" doc:"the id of the reply, and of its comment"`
	Effect Effect `json:"effect" doc:"the launch; it is pending if the answer starts a new run"`
}

func (a *API) registerAnswer(api *routeTable) {
	onPost(api, "/v1/tenants/{tenant}/effects/{effect}/answer", func(ctx context.Context, in *struct {
		EffectInput
		Body AnswerBody
	},
	) (*one[Answered], error) {
		id, _ := newID(ctx)
		row, err := a.answer(ctx, &in.EffectInput, id, &in.Body)
		if err != nil {
			return nil, a.fail(err)
		}
		return &one[Answered]{Answered{id, newEffect(row)}}, nil
	}, named("answer-effect", "Answer the open question of a run. The answer is also added to the card as a comment. If the run's process has exited, a new run starts."), creates, answerBody)
}

// answerBody allows a body with the longest question and answer, even if they are escaped.
func answerBody(o *huma.Operation) { o.MaxBodyBytes = 256 << 10 }

// answer gives the answer to the run first, so that a rejected one leaves no comment.
func (a *API) answer(ctx context.Context, in *EffectInput, id string, body *AnswerBody) (*trigger.Effect, error) {
	if strings.TrimSpace(body.Text) == "" {
		return nil, tracker.Fieldf("body.text", "must not be blank")
	}
	effectID, err := a.effectID(ctx, in)
	if err != nil {
		return nil, err
	}
	wctx, cancel := writeContext(ctx)
	defer cancel()
	reply := trigger.Reply{ID: id, By: trigger.AuthorName(actor(ctx)), At: a.Store.Now(), Text: body.Text, Question: strings.ReplaceAll(body.Question, "\r\n", "\n")}
	row, err := a.Runs.Answer(wctx, in.Tenant, effectID, reply)
	if err != nil {
		return nil, err
	}
	noteChange(ctx, "effect", row.ID, nil, newEffect(row))
	if row.CardID == "" {
		return row, nil
	}
	card := &CardInput{TenantInput: in.TenantInput, Card: row.CardID}
	_, err = a.addComment(ctx, card, &MatchInput{}, id, func(_ context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
		event := card.TakeComment(tracker.Comment{ID: id, Actor: actor(ctx), At: now, Body: body.Text})
		event.Comment.AnswerTo = row.ID
		return event, nil
	})
	if errors.Is(err, tracker.ErrNotFound) {
		return row, nil
	}
	return row, err
}
