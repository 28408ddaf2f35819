package botcheck

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// AMQPNameMaxBytes is the limit of AMQP 0-9-1 for names and message ids.
const AMQPNameMaxBytes = 255

// AMQPGuest is the user name and the password for a URL without a user.
const AMQPGuest = "guest"

// AMQPLogin is where and as whom a connection is opened.
type AMQPLogin struct {
	Address, VHost, User, Password string
	TLS                            bool
}

// ParseAMQPURL reads amqp://USER@HOST/VHOST, without the password. It does not use the client's
// parser, whose query parameters name local files. The error is a *tracker.FieldError without the URL.
func ParseAMQPURL(raw string) (AMQPLogin, error) {
	if raw == "" {
		return AMQPLogin{}, tracker.Fieldf("url", "is required")
	}
	u, err := url.Parse(strings.Replace(raw, ":"+secretMark+"@", "@", 1))
	if err != nil || (u.Scheme != "amqp" && u.Scheme != "amqps") || strings.ContainsAny(u.EscapedPath(), "$@") {
		return AMQPLogin{}, tracker.Fieldf("url", "must be like amqp://USER@HOST/VHOST or amqps://USER@HOST/VHOST, with the password as the bot's secret")
	}
	if _, has := u.User.Password(); has {
		return AMQPLogin{}, tracker.Fieldf("url", "must not contain the password, because this field is shown: store it as the bot's secret")
	}
	if strings.ContainsAny(raw, "?#") {
		return AMQPLogin{}, tracker.Fieldf("url", "must not have a query or a fragment: set amqp.exchange and amqp.routing_key")
	}
	if _, err := ParseURL("http://" + u.Host); err != nil {
		return AMQPLogin{}, err
	}
	login := AMQPLogin{Address: u.Host, VHost: cmp.Or(strings.TrimPrefix(u.Path, "/"), "/"), User: cmp.Or(u.User.Username(), AMQPGuest), TLS: u.Scheme == "amqps"}
	if len(login.VHost) > AMQPNameMaxBytes {
		return AMQPLogin{}, tracker.Fieldf("url", "must have a virtual host of at most %d bytes", AMQPNameMaxBytes)
	}
	switch {
	case u.Port() != "":
	case login.TLS:
		login.Address += ":5671"
	default:
		login.Address += ":5672"
	}
	return login, nil
}

// hasAMQPUser reports whether the bot signs in to a broker with its secret as the password.
func hasAMQPUser(s *trigger.BotSpec) bool {
	_, rest, _ := strings.Cut(s.URL, "://")
	authority, _, _ := strings.Cut(rest, "/")
	return s.Kind == trigger.BotAMQP && strings.Contains(authority, "@")
}

// checkAMQP returns what is wrong with a bot of the kind amqp.
func checkAMQP(s *trigger.BotSpec) (found []error) {
	if _, err := ParseAMQPURL(s.URL); err != nil {
		found = append(found, err)
	}
	if s.AMQP == (trigger.AMQPSpec{}) {
		found = append(found, tracker.Fieldf("amqp.routing_key", "is required without an exchange: it is the name of the queue"))
	}
	if len(s.AMQP.Exchange) > AMQPNameMaxBytes {
		found = append(found, tracker.Fieldf("amqp.exchange", "must have at most %d bytes", AMQPNameMaxBytes))
	}
	if len(s.AMQP.RoutingKey) > AMQPNameMaxBytes {
		found = append(found, tracker.Fieldf("amqp.routing_key", "must have at most %d bytes", AMQPNameMaxBytes))
	}
	if strings.Contains(s.AMQP.Exchange+s.AMQP.RoutingKey, "${") {
		found = append(found, tracker.Fieldf("amqp", "can't contain expressions: use one bot for each destination"))
	}
	if s.StopURL != "" {
		found = append(found, tracker.Fieldf("stop_url", "is not allowed with the kind amqp: a run learns of a stop when it reports"))
	}
	return append(found, checkBody(s)...)
}
