package tracker

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/address"
)

// ParsePerson returns the login in a mention ("@octocat") or in the address of a profile on
// github.com, and "Copilot" for that account's other logins. It returns other texts as they are.
func ParsePerson(text string) string { return address.Login(parseLogin(text)) }

func parseLogin(text string) string {
	if !strings.ContainsAny(text, ".@") { // neither an address nor a mention; a board can list thousands of people
		return text
	}
	if a, err := address.ParseAtRoot(text); err == nil && a.Server == address.DotCom && a.Name == "" && a.Project == "" {
		return a.Owner
	}
	if login := strings.TrimLeft(text, "@ "); login != "" && strings.HasPrefix(strings.TrimSpace(text), "@") {
		return strings.TrimSpace(login)
	}
	return text
}

// ParsePeople returns a new list with ParsePerson of each text.
func ParsePeople(texts []string) []string {
	people := slices.Clone(texts)
	for i := range people {
		people[i] = ParsePerson(people[i])
	}
	return people
}

// PersonKey returns the form in which people are compared for routing. A caller of the API has an id
// such as "token:mona", and is the same person as the login "Mona".
func PersonKey(id string) string {
	id = Fold(ParsePerson(id))
	if _, name, ok := strings.Cut(id, ":"); ok {
		return name
	}
	return id
}

// Person returns the PersonKey of who caused the event, directly or through triggers; "" if no
// person did, or a nameless one.
func (e *BoardEvent) Person() string {
	if e.Actor.Kind == ActorHuman && !e.Actor.IsNameless() {
		return PersonKey(e.Actor.ID)
	}
	return e.OnBehalfOf
}
