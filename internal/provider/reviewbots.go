package provider

import (
	"strings"

	"github.com/triggerd/triggerd/internal/provider/checktext"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// IsReviewBot reports whether a hook's review_bots names an account, by its login or as the forge's pages show it.
func IsReviewBot(hook *trigger.Hook, login string) bool {
	listed := tracker.ParsePeople(hook.ReviewBots)
	name, isApp := strings.CutSuffix(login, "[bot]")
	if isApp && name == checktext.CopilotReviewer && tracker.ContainsFold(listed, address.Copilot) {
		return true
	}
	return tracker.ContainsFold(listed, login) || tracker.ContainsFold(listed, name)
}
