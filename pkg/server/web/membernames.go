package web

import (
	"strings"

	"github.com/triggerd/triggerd/internal/service/member"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// The stored names of members' triggers and bots have member.NamePrefix. Members read them without it. Addresses and
// forms have the stored names, and so do the pages of other roles, who need them for files and commands.

// ownName returns the name for the visitor's new trigger or bot.
func (c *call) ownName(name string) string {
	if c.isMember() {
		return member.Name(name)
	}
	return name
}

// unprefixed returns the name of a trigger or a bot as the visitor reads it. That one may be deleted, or not saved yet.
func (c *call) unprefixed(name string) string {
	if !c.mayDropPrefix(name) {
		return name
	}
	if byMember, exists := c.ownerOf(name); exists && !byMember {
		return name
	}
	return member.ShownName(name)
}

var nameInText = lazyregexp.MustCompile(`[\w-]+`)

// unprefixedIn is unprefixed for a sentence of the API. It changes only the names of existing triggers and bots, because
// a label may have the prefix too.
func (c *call) unprefixedIn(text string) string {
	if !c.isMember() {
		return text
	}
	return nameInText.ReplaceAllStringFunc(text, func(word string) string {
		if !c.mayDropPrefix(word) {
			return word
		}
		if byMember, _ := c.ownerOf(word); byMember {
			return member.ShownName(word)
		}
		return word
	})
}

func (c *call) mayDropPrefix(name string) bool {
	return strings.HasPrefix(name, member.NamePrefix) && c.isMember()
}

// owners says which of the triggers and bots that a call has read are the members'.
type owners struct {
	byMember map[string]bool // by name
	// hasBots and hasTriggers are set once the call has tried to read that list.
	hasBots, hasTriggers bool
}

// note records an owner. If a trigger and a bot have the same name, the operator's decides.
func (o *owners) note(name string, byMember bool) {
	if o.byMember == nil {
		o.byMember = make(map[string]bool)
	}
	if _, known := o.byMember[name]; !known || !byMember {
		o.byMember[name] = byMember
	}
}

// ownerOf reads the lists that the call lacks, until it finds the name. After an error, it doesn't find it.
func (c *call) ownerOf(name string) (byMember, exists bool) {
	if _, known := c.owners.byMember[name]; !known && !c.owners.hasBots {
		_, _ = c.bots()
	}
	if _, known := c.owners.byMember[name]; !known && !c.owners.hasTriggers {
		_, _ = c.triggers()
	}
	byMember, exists = c.owners.byMember[name]
	return byMember, exists
}

// Unprefixed returns the name of a trigger or a bot as the visitor reads it.
func (v *view) Unprefixed(name string) string { return v.call.unprefixed(name) }

// UnprefixedIn does the same for the names in a sentence of the API.
func (v *view) UnprefixedIn(text string) string { return v.call.unprefixedIn(text) }
