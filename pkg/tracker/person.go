package tracker

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/githubaddr"
)

// ParsePerson returns the login in a mention ("@octocat") or in the address of a profile on
// github.com. It returns other texts as they are.
func ParsePerson(text string) string {
	if a, err := githubaddr.Parse(text); err == nil && a.Server == githubaddr.DotCom && a.Name == "" && a.Project == "" {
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
