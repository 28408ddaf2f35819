package linear

import (
	"context"

	"github.com/triggerd/triggerd/internal/text/disarm"
)

// mentionsMax is how many logins of one text are looked up.
const mentionsMax = 20

// withMentions replaces each @login of a member with the URL of their profile, which is how Linear's API takes a mention.
func (c *client) withMentions(ctx context.Context, text string) (_ string, failed error) {
	profiles := make(map[string]string)
	text = disarm.ReplaceMentions(text, func(login string) string {
		if profile, known := profiles[login]; known || failed != nil || len(profiles) == mentionsMax {
			return profile
		}
		r, err := c.call(ctx, queryUser, vars{"login": login})
		failed = err
		profiles[login] = ""
		if len(r.Users.Nodes) > 0 {
			profiles[login] = r.Users.Nodes[0].URL
		}
		return profiles[login]
	})
	return text, failed
}
