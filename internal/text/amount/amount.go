// Package amount parses the limits that people type into flags and forms. An empty text is no limit, and returns 0.
package amount

import (
	"errors"
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	decimal = lazyregexp.MustCompile(`^[0-9]*\.?[0-9]+$`)
	grouped = lazyregexp.MustCompile(`^[1-9][0-9]{0,2}([,_ ][0-9]{3})+$`)
	ungroup = strings.NewReplacer(",", "", "_", "", " ", "")
)

// Money parses a positive amount. It rejects a comma, which may separate thousands or cents.
func Money(text string) (float64, error) {
	if text = strings.TrimSpace(text); text == "" {
		return 0, nil
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || n == 0 || !decimal.MatchString(text) {
		return 0, errors.New("must be a number above 0, such as 20 or 7.50, or empty for no limit")
	}
	return n, nil
}

// Count parses a positive whole number, whose digits may be in groups of three.
func Count(text string) (int64, error) {
	if text = strings.TrimSpace(text); text == "" {
		return 0, nil
	}
	if grouped.MatchString(text) {
		text = ungroup.Replace(text)
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n <= 0 {
		return 0, errors.New("must be a whole number above 0, such as 5000000, or empty for no limit")
	}
	return n, nil
}
