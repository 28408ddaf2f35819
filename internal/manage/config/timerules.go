package config

import (
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// checkTimeRules rejects idle where comments would go unnoticed, and a digest for a bot that can't take one.
func (r *References) checkTimeRules(s *trigger.Subscription) (found []tracker.FieldError) {
	if want := r.tenant().LacksComments(s); want != "" && !s.Disabled {
		found = append(found, tracker.FieldError{Field: "idle", Want: want})
	}
	if bot := r.Bots[tracker.NameOf(s.BotID)]; s.Digest && bot != nil {
		if kind := bot.KindOf(); kind != trigger.BotSlack && kind != trigger.BotHTTP {
			found = append(found, tracker.FieldError{Field: "digest", Want: fmt.Sprintf("needs a Slack or HTTP bot, and %s has the kind %s", bot.Name(), kind)})
		}
	}
	return found
}
