// Package botanswer reads and writes a bot's answer.statuses as people type them.
package botanswer

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"unicode"
)

// Listable describes the statuses for which CanList is true.
const Listable = "a 3xx or 4xx status other than 401, 403, 408, 425 and 429"

// CanList reports whether answer.statuses may have an HTTP status. The exceptions say that the service has not
// handled the request.
func CanList(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusRequestTimeout, http.StatusTooEarly, http.StatusTooManyRequests:
		return false
	}
	return status >= http.StatusMultipleChoices && status < http.StatusInternalServerError
}

// Parse reads a list such as "302, 409" or "[302 409]". An empty list is not nil, so its JSON clears the field.
func Parse(text string) ([]int, error) {
	separates := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",;[]", r) }
	statuses := []int{}
	for word := range strings.FieldsFuncSeq(text, separates) {
		status, err := strconv.Atoi(word)
		if err != nil || !CanList(status) {
			return nil, errors.New("must be a list such as 302, 409, in which each entry is " + Listable)
		}
		statuses = append(statuses, status)
	}
	return statuses, nil
}

// Format writes a list for Parse.
func Format(statuses []int) string {
	words := make([]string, len(statuses))
	for i, status := range statuses {
		words[i] = strconv.Itoa(status)
	}
	return strings.Join(words, ", ")
}
