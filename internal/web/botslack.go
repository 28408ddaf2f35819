package web

import (
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// readSlackWebhook gives a Slack bot the webhook's URL, which the form has in the input for secrets. address is the
// form's hidden address: the bot's own, a recipe's, or one that was typed for another kind of bot.
func readSlackWebhook(address string, b *api.Bot) error {
	b.Secret = strings.TrimSpace(b.Secret)
	if b.Secret == "" && address != "" && address == b.URL { // an edit that keeps the webhook
		return nil
	}
	b.URL = address
	hasPlace := strings.Contains(address, redact.Placeholder)
	whole := b.Secret
	if whole == "" && !hasPlace {
		whole = address
	}
	if public, secret := splitWebhook(whole); secret != "" {
		b.URL = public + redact.Placeholder
		b.Secret = secret
		return nil
	}
	isSecretPart := hasPlace && b.Secret != "" && !strings.ContainsAny(b.Secret, ".:") // these belong to a host
	if !isSecretPart {
		return wrong("secret", "must be the whole URL that Slack shows, such as https://hooks.slack.com/services/T000/B000/XXXX")
	}
	return nil
}

// splitWebhook cuts a webhook's URL before its secret: after /services/, or else after the host. The secret is empty
// if the text is no such URL.
func splitWebhook(text string) (public, secret string) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil {
		return "", ""
	}
	public = u.Scheme + "://" + u.Host + "/"
	secret = strings.TrimPrefix(u.RequestURI(), "/")
	if rest, found := strings.CutPrefix(secret, "services/"); found {
		return public + "services/", rest
	}
	return public, secret
}
