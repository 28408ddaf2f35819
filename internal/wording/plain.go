package wording

import (
	"cmp"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// plain replaces the texts that name a field of triggers.yaml or a launch's id, by wait code or reason.
var plain = map[string]Entry{
	string(trigger.ReasonCardLimit): {Text: "the trigger reached its daily limit for this card", More: decide},
	string(WaitOrder):               {Text: "an earlier launch must be sent first", More: "The trigger sends its launches in order. Start this one now to send it out of order."},
	string(WaitDeferred):            {More: "The bot deferred its run, which uses no retry. To end the launch, stop it."},
	string(WaitSameCard):            {Text: "the bot is still working on this card", More: "It starts when that run ends. If the bot has crashed, stop that run."},
	string(WaitBotFull):             {Text: "the bot has no free slot", More: "It starts when a run ends, or when an editor allows the bot more runs at once."},
	string(WaitDailyLimit):          {Text: "the tenant reached its daily launch limit", More: "It starts after midnight UTC, or when an admin raises the limit."},
	string(WaitNoRepository):        {Text: "it has no repository, and the bot's runners serve different ones", More: "Give the trigger an argument named repository, with one of them."},
	string(WaitBadRepository):       {Text: "the trigger names no valid repository", More: "Set its argument named repository to OWNER/NAME or a clone URL."},
}

// Plain returns e, the texts of a wait code or a reason, for people who use neither triggers.yaml nor the CLI.
func Plain[Code ~string](code Code, e Entry) Entry {
	if p, ok := plain[string(code)]; ok {
		e.Text = cmp.Or(p.Text, e.Text)
		e.More = p.More
	}
	return e
}
