package provider

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var (
	keyForm = lazyregexp.MustCompile(`^[A-Za-z0-9_]{1,50}$`)
	// siteForm is strict because messages suggest commands that contain the server.
	siteForm = lazyregexp.MustCompile(`^https?://[A-Za-z0-9.:\[\]-]+`)
)

// CheckKeys is Translator.Check for a tracker whose repositories are keys, such as ENG. A key may be given
// by the URL of a page, which also sets the server: page finds the key in the URL's path, as its first group.
func CheckKeys(spec *trigger.HookSpec, page *lazyregexp.Regexp, exampleServer, examplePath string) (found []tracker.FieldError) {
	fault := func(field, want string) { found = append(found, tracker.FieldError{Field: field, Want: want}) }
	spec.Server = strings.TrimSpace(spec.Server)
	spec.Server = cmp.Or(siteForm.FindString(spec.Server), spec.Server) // people paste the URL of any page
	var keys []string
	for i, text := range spec.Repositories {
		field, key := fmt.Sprintf("repositories[%d]", i), strings.TrimSpace(text)
		server := siteForm.FindString(key)
		if m := page.FindStringSubmatch(key[len(server):]); server != "" && m != nil {
			key = m[1]
			spec.Server = cmp.Or(spec.Server, server)
		}
		switch key = strings.ToUpper(key); {
		case !keyForm.MatchString(key):
			fault(field, "must be a key, such as ENG for the issue ENG-1, or a URL such as "+exampleServer+examplePath)
		case server != "" && !spec.IsOn(server):
			fault(field, "is on another server than the connection: connect it separately")
		case !slices.Contains(keys, key):
			keys = append(keys, key)
		}
	}
	if len(found) > 0 {
		return found
	}
	spec.Repositories = keys
	if !siteForm.MatchString(spec.Server) || spec.IsOn(trigger.GitHubServer) {
		fault("server", "must be the URL of the "+spec.Title()+" site, such as "+exampleServer)
	}
	if spec.StatusLabels != "" {
		fault("status_labels", "is not for "+spec.Title()+", whose statuses are the columns: remove it")
	}
	return found
}

// SelfNamed returns an outsider who has chosen their own name. The login, such as customer/Mona, can't be
// taken for a member's. It has no colon, because on.actors and routing read token:mona as mona.
func SelfNamed(id, kind, name string) Person {
	return Person{ID: id, Login: kind + "/" + strings.ReplaceAll(name, ":", " "), Presumed: tracker.Outsider}
}

// Difference returns the actions that change a list of labels or assignees. Entries are compared by their ID.
func Difference(was, now []Named, removed, added Kind) (actions []Action) {
	list := func(kind Kind, entries, except []Named) {
		for _, n := range entries {
			if !slices.ContainsFunc(except, func(o Named) bool { return o.ID == n.ID }) {
				actions = append(actions, Action{Kind: kind, Value: n})
			}
		}
	}
	list(removed, was, now)
	list(added, now, was)
	return actions
}
