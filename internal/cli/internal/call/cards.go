package call

import (
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// CheckCards returns an error if one of the texts can't be a card's name. Any short text may be a display name.
func CheckCards(texts ...string) error {
	for _, text := range texts {
		if text == "" {
			return errors.New("the card's name is empty: use the form work-7 or octo/hello#12. In a run without a card, " + CardEnv + " is empty")
		}
		if len(text) > tracker.CardTextMaxBytes {
			return fmt.Errorf("%s is not a card name: use the form work-7 or octo/hello#12", text)
		}
	}
	return nil
}

// NoCard turns a 404 into an error that names the missing card. Other errors stay.
func NoCard(tenant, id string, err error) error {
	return Missing(err, "there is no card %s of tenant %s: `triggerd cards ls --tenant %s` lists them", id, tenant, tenant)
}
