package launch

import (
	"fmt"
	"net/url"

	"github.com/triggerd/triggerd/internal/rule/botcheck"
	"github.com/triggerd/triggerd/internal/text/placeholder"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// launchURL returns the URL to which a launch is sent. Its errors contain neither the URL nor a value.
func launchURL(r *trigger.LaunchRequest) (*url.URL, error) {
	if len(placeholder.InURL(r.Bot.URL)) == 0 {
		return botcheck.ParseURL(botcheck.WithSecret(r.Bot.URL, r.Secret))
	}
	if err := botcheck.CheckURLTemplate(r.Bot.URL, r.Secret); err != nil {
		return nil, err
	}
	template, _ := placeholder.ParseURL(r.Bot.URL) // it was just checked
	filled, err := template.Fill(r.URLValues.ByExpression(), string(r.Secret))
	if err != nil {
		return nil, fmt.Errorf("url: %w", err)
	}
	u, err := url.Parse(filled)
	if err != nil {
		return nil, tracker.Fieldf("url", "is not valid with this launch's values")
	}
	return u, nil
}
