// The preview of a long undo takes several requests. Without this script, the reader presses Continue.
document.getElementById('undo-next')?.requestSubmit()
