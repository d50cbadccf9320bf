// The SQL editor: CodeMirror with Weir's keywords and the page's colors. It is loaded when the SQL page opens.
//
// The editor is mounted in a shadow root, where CodeMirror uses constructed style sheets. The content security policy allows
// those, but blocks the <style> elements that CodeMirror uses elsewhere.
import { autocompletion, closeBrackets, closeBracketsKeymap, completionKeymap } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { SQLDialect } from '@codemirror/lang-sql';
import { bracketMatching, HighlightStyle, LanguageSupport, syntaxHighlighting } from '@codemirror/language';
import { EditorState, StateEffect, StateField } from '@codemirror/state';
import { Decoration, drawSelection, EditorView, keymap, lineNumbers, type DecorationSet } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { completion, type Schema } from './complete.js';
import { kTypes, kWords } from './words.js';

export interface Editor {
  text: string;
  // The text to run: the selection, or the whole document if nothing is selected.
  chosen: () => { text: string; from: number };
  insert: (text: string) => void;
  mark: (place: [number, number] | null) => void;
  focus: () => void;
  destroy: () => void;
}

const dialect = SQLDialect.define({
  keywords: kWords.join(' ').toLowerCase(),
  types: kTypes,
  operatorChars: '+-*/<>=~!@#%^&|?',
  doubleDollarQuotedStrings: true,
});

const colors = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--water)' },
  { tag: [tags.string, tags.special(tags.string)], color: 'var(--str)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--num)' },
  { tag: tags.comment, color: 'var(--muted)' },
]);

const look = EditorView.theme({
  '&': { color: 'var(--ink)', fontSize: 'var(--t2)', maxHeight: '60vh' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '20px' },
  '.cm-content': { padding: '12px 0', minHeight: '144px', caretColor: 'var(--ink)' },
  '.cm-line': { padding: '0 12px' },
  '.cm-gutters': { backgroundColor: 'transparent', color: 'var(--muted)', border: '0' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '36px', padding: '0' },
  '.cm-cursor': { borderLeftColor: 'var(--ink)' },
  '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': {
    backgroundColor: 'var(--water-2)',
  },
  '&.cm-focused .cm-matchingBracket': { backgroundColor: 'var(--water-3)', outline: '1px solid var(--edge)' },
  '.cm-wrong': { textDecoration: 'underline wavy var(--bad)', textUnderlineOffset: '4px' },
  '.cm-tooltip': { backgroundColor: 'var(--sheet)', border: '1px solid var(--edge)', borderRadius: 'var(--r1)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)', maxHeight: '14em' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 8px', display: 'flex', gap: '16px' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': { backgroundColor: 'var(--water-2)', color: 'var(--ink)' },
  '.cm-completionDetail': { marginLeft: 'auto', fontStyle: 'normal', color: 'var(--muted)' },
  '.cm-completionMatchedText': { textDecoration: 'none', fontWeight: '600' },
});

const set_wrong = StateEffect.define<[number, number] | null>();
// Editing clears the error mark.
const wrong = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (marks, change) => {
    if (change.docChanged) marks = Decoration.none;
    for (const effect of change.effects) {
      if (!effect.is(set_wrong)) continue;
      const [from, to] = effect.value ?? [0, 0];
      marks = from < to ? Decoration.set([Decoration.mark({ class: 'cm-wrong' }).range(from, to)]) : Decoration.none;
    }
    return marks;
  },
  provide: (field) => EditorView.decorations.from(field),
});

export const edit = (
  host: HTMLElement,
  text: string,
  schema: Schema,
  handlers: { changed: (text: string) => void; run: () => void },
): Editor => {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open', delegatesFocus: true });
  const language = new LanguageSupport(dialect.language, [dialect.language.data.of({ autocomplete: completion(schema) })]);
  const run = { key: 'Mod-Enter', run: () => (handlers.run(), true) };
  const view = new EditorView({
    parent: root,
    root,
    state: EditorState.create({
      doc: text,
      extensions: [
        keymap.of([run, ...closeBracketsKeymap, ...completionKeymap, ...defaultKeymap, ...historyKeymap]),
        history(),
        lineNumbers(),
        drawSelection(),
        bracketMatching(),
        closeBrackets(),
        autocompletion({ icons: false }),
        language,
        syntaxHighlighting(colors),
        wrong,
        look,
        EditorView.contentAttributes.of({ 'aria-label': 'SQL', spellcheck: 'false', tabindex: '0' }),
        EditorView.updateListener.of((update) => update.docChanged && handlers.changed(update.state.doc.toString())),
      ],
    }),
  });
  return {
    get text() {
      return view.state.doc.toString();
    },
    set text(next) {
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: next }, selection: { anchor: next.length } });
    },
    chosen: () => {
      const { from, to } = view.state.selection.main;
      const part = view.state.sliceDoc(from, to);
      return part.trim() ? { text: part, from } : { text: view.state.doc.toString(), from: 0 };
    },
    insert: (part) => {
      view.dispatch(view.state.replaceSelection(part));
      view.focus();
    },
    mark: (place) => view.dispatch({ effects: set_wrong.of(place) }),
    focus: () => view.focus(),
    destroy: () => view.destroy(),
  };
};
