package web

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/rule/wording"
)

// runAnswer answers the question of a run. The field's name contains the launch's id, because a live
// update restores typed text by name.
func (p *Pages) runAnswer(c *call) (string, error) {
	effect := c.PathValue("effect")
	body := api.AnswerBody{Text: cmp.Or(c.plain("choice"), c.plain("text:"+effect)), Question: c.plain("question")}
	var out api.Answered
	if err := c.api.Create(c.Context(), c.path("effects", effect, "answer"), body, &out); err != nil {
		return "", err
	}
	c.say(wording.Answered(c.called().Bot(out.Effect.Bot), out.Effect.Row(), out.ID) + ".")
	return "", nil
}
