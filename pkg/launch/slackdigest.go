package launch

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// digestTitleMax keeps a digest below the 40,000 characters at which Slack truncates a message, also if every
// character of its titles is escaped.
const digestTitleMax = 100

// slackDigest lists the cards of a digest, below the trigger's own text or its name.
func slackDigest(body *trigger.LaunchBody) string {
	heading := "*" + slackLine(body.Subscription.Name) + "*: " + wording.Plural(body.Total, "card")
	lines := []string{cmp.Or(slackText(body.Args["text"]), heading)}
	for _, card := range body.Cards {
		line := "• " + slackLink(card.URL, card.Name+" "+tracker.Clip(card.Title, digestTitleMax))
		if card.Due != "" {
			line += " (due " + slackLine(card.Due) + ")"
		}
		lines = append(lines, line)
	}
	if more := body.Total - len(body.Cards); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}
