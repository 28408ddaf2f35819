package call

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Advice is an error with what to do next. No error of the client holds the
// token, or a URL's query.
func Advice(err error) string {
	var refused *client.Error
	if gone := (*client.UnreachableError)(nil); errors.As(err, &gone) {
		says := err.Error() + ". Is the server running, and is --server (TRIGGERD_SERVER) right?"
		if gone.MayHaveWritten {
			says += " The request was sent and may have taken effect: check before you retry"
		}
		return says
	}
	if !errors.As(err, &refused) {
		return err.Error()
	}
	var next string
	switch {
	case refused.Location != "":
		next = "it redirects to " + refused.Location + ", where the token is not sent: set --server (TRIGGERD_SERVER) to the API's address"
	case !refused.Problem:
		next = "this response is not from triggerd: check --server (TRIGGERD_SERVER) and any proxy in front of the server"
	case refused.Status == http.StatusUnauthorized:
		next = "set TRIGGERD_TOKEN (or --token-file) to a valid token, or store one with `triggerd login`; `triggerd tokens create` creates one"
	case refused.Status == http.StatusForbidden:
		next = "use a token whose role allows it"
	case refused.Status == http.StatusPreconditionFailed:
		next = "review the current version, then repeat the command"
	case refused.Status == http.StatusTooManyRequests, refused.Status == http.StatusServiceUnavailable:
		next = "retry later"
		if refused.RetryAfter > 0 {
			next = fmt.Sprintf("retry in %s", refused.RetryAfter.Round(time.Second))
		}
	default:
		return err.Error()
	}
	return strings.TrimRight(err.Error(), ".") + ". " + strings.ToUpper(next[:1]) + next[1:]
}

// fieldName is the last name of a field's path: body.filter.older_than.
var fieldName = lazyregexp.MustCompile(`^(?:body|query|path)\.(?:.*\.)?([a-z_]+)(?:\[\d+\])?$`)

// fieldFlags are the flags of fields that are called otherwise: the first that
// the command has.
var fieldFlags = map[string][]string{
	"column": {"to", "column"}, "columns": {"open", "map", "column"},
	"subscription": {"trigger"}, "instance": {"runner"}, "causes": {"cause"}, "kinds": {"kind"}, "actors": {"actor"}, "assignees": {"assignee"},
	"secret": {"secret-file"}, "labels_all": {"label"}, "labels_any": {"any-label"}, "labels_none": {"no-label"},
}

// listHint is the command that lists what a field names.
var listHint = map[string]string{"bot": "bots ls", "board": "boards ls", "column": "boards ls", "from": "boards ls", "to": "boards ls", "subscription": "triggers ls"}

// Flagged names the flags for the fields of the call that are wrong, or the file that has
// them.
func Flagged(err error, flags []*kong.Flag) error {
	var refused *client.Error
	if !errors.As(err, &refused) {
		return err
	}
	file := ""
	for _, flag := range flags {
		if flag.Name == "file" && flag.Set {
			file = flag.Target.String()
		}
	}
	for i, f := range refused.Fields {
		name := fieldName.ReplaceAllString(f.Field, "$1")
		if command := listHint[name]; command != "" && f.Code == tracker.CodeNotFound {
			f.Message += ": `triggerd " + command + "` lists them"
		}
		f.Field = strings.TrimPrefix(f.Field, "body.")
		for _, named := range append(fieldFlags[name], strings.ReplaceAll(name, "_", "-")) {
			if at := slices.IndexFunc(flags, func(flag *kong.Flag) bool { return flag.Name == named && (file == "" || flag.Set) }); at >= 0 {
				f.Field = "--" + named
				if named == "open" { // one field for two flags
					f.Field = "--open/--closed"
				}
				// It may come from there, unseen.
				if env := flags[at].Envs; len(env) > 0 && os.Getenv(env[0]) != "" {
					f.Field += " (" + env[0] + ")"
				}
				break
			}
		}
		if file != "" && !strings.HasPrefix(f.Field, "--") {
			f.Field = file + ": " + f.Field
		}
		refused.Fields[i] = f
	}
	return err
}

// RejectsField reports whether err is a response of the API that rejects one of the fields.
func RejectsField(err error, fields ...string) bool {
	rejected, ok := errors.AsType[*client.Error](err)
	return ok && slices.ContainsFunc(rejected.Fields, func(f client.Field) bool { return slices.Contains(fields, f.Field) })
}
