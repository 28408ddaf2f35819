package repair

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// OtherOwner returns a warning if a file lists a trigger that another policy keeps. policy is that of the file.
func OtherOwner(policy string, s *trigger.Subscription) []string {
	if s.Policy == "" || s.Policy == policy {
		return nil
	}
	return []string{fmt.Sprintf("the policy %s owns the trigger %s, and its next apply reverts any change. For a separate trigger, choose another name", s.Policy, s.Name())}
}

// OtherUsers returns a warning for each other policy whose triggers launch a bot that a file lists.
func OtherUsers(policy string, bot *trigger.Bot, triggers []trigger.Subscription) (warnings []string) {
	users := make(map[string][]string)
	for i := range triggers {
		s := &triggers[i]
		ofOtherPolicy := s.Policy != "" && s.Policy != policy
		if ofOtherPolicy && !s.Disabled && s.BotID == bot.ID {
			users[s.Policy] = append(users[s.Policy], s.Name())
		}
	}
	for _, other := range slices.Sorted(maps.Keys(users)) {
		warnings = append(warnings, fmt.Sprintf("the policy %s uses the bot %s too, so a change of its settings or secret affects %s. For a separate bot, choose another name",
			other, bot.Name(), strings.Join(users[other], ", ")))
	}
	return warnings
}
