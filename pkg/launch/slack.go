package launch

import (
	"context"
	"encoding/json"

	"github.com/triggerd/triggerd/internal/rule/message"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// slack sends messages to a channel of Slack, by an incoming webhook. A second message does no
// harm, so it needs no check for repeated ones.
type slack struct{ *HTTP }

// Launch implements trigger.Launcher. The message is made of the launch's body, so that each
// attempt sends the same (W12, same key, same bytes).
func (s slack) Launch(ctx context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	var body trigger.LaunchBody
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		return trigger.Launched{}, &trigger.LaunchError{Message: "the launch's body can't be read", Permanent: true, Definite: true}
	}
	payload, err := trigger.EncodeJSON(map[string]string{"text": message.Slack(&body)})
	if err != nil {
		return trigger.Launched{}, err
	}
	r.Body = payload
	return s.HTTP.Launch(ctx, r)
}
