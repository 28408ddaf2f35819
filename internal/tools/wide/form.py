"""The fields of a page's form."""

from html.parser import HTMLParser


class Form(HTMLParser):
    """What a browser would send for the page's largest form."""

    def __init__(self, page):
        super().__init__()
        self.forms, self.form, self.select, self.text, self.button = [], None, None, None, None
        self.feed(page)
        self.action, self.values, self.buttons = max(self.forms, key=lambda f: len(f[1]))

    def handle_starttag(self, tag, attrs):
        a = dict(attrs)
        if tag == "form":
            self.form = (a.get("action"), [], [])
            self.forms.append(self.form)
        if not self.form or "form" in a or "disabled" in a:
            return
        if tag == "button":
            self.form[2].append(button := [a, ""])
            self.button = button
        elif tag == "option" and self.select and (self.select[1] is None or "selected" in a):
            self.select[1] = a.get("value", "")
        elif "name" in a and tag == "input" and (a.get("type") not in ("checkbox", "radio") or "checked" in a):
            self.form[1].append([a["name"], a.get("value") or ("on" if a.get("type") == "checkbox" else "")])
        elif "name" in a and tag in ("select", "textarea"):
            self.form[1].append(field := [a["name"], None if tag == "select" else ""])
            setattr(self, "select" if tag == "select" else "text", field)

    def handle_data(self, data):
        for field in filter(None, (self.text, self.button)):
            field[1] += data

    def handle_endtag(self, tag):
        if tag in ("form", "select", "button", "textarea"):
            setattr(self, "text" if tag == "textarea" else tag, None)

    def fields(self, **changed):
        return [(k, changed.get(k, (v or "").removeprefix("\n"))) for k, v in self.values]
