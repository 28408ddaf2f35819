package acptest

import (
	"cmp"
	"slices"
)

// models has the names of the models that every dialect but Plain offers, after their ids.
var models = [][2]string{{"large", "Large 2"}, {"small", "Small 2"}}

// offer adds the choices of the dialect to the response that opens a session. Gemini has no config options.
func (p *program) offer(result object) {
	var listed, modelValues, modeValues []object
	for _, model := range models {
		listed = append(listed, object{"modelId": model[0], "name": model[1]})
		modelValues = append(modelValues, object{"value": model[0], "name": model[1]})
	}
	for _, mode := range modes[p.Dialect] {
		modeValues = append(modeValues, object{"value": mode, "name": mode})
	}
	current := cmp.Or(p.DefaultModel, models[0][0])
	switch p.Dialect {
	case Plain:
	case Gemini:
		result["models"] = object{"availableModels": listed, "currentModelId": current}
	default:
		result["configOptions"] = []object{
			{"id": "mode", "category": "mode", "type": "select", "options": modeValues},
			{"id": "model", "category": "model", "type": "select", "options": modelValues, "currentValue": current},
		}
	}
}

// choose sets the option "mode" or "model".
func (p *program) choose(option, value string) object {
	isModel := slices.ContainsFunc(models, func(model [2]string) bool { return model[0] == value })
	switch {
	case option == "mode" && slices.Contains(modes[p.Dialect], value):
		p.mode = value
	case option != "model" || !isModel:
		return failure(-32602, "Invalid "+option)
	}
	p.log(option, value)
	return object{"result": object{}}
}
