// Fills in the templates of text and firings panels. The result is text, never markup.

export interface Part {
  text: string;
  column: string | null; // whose value it is
}

const kPlaceholder = /\{\{\s*(.*?)\s*\}\}/;

export const placeholders = (template: string): string[] => template.split(kPlaceholder).filter((_, i) => i % 2);

// Returns the parts of each line that is not empty.
export const fill = (template: string, value_of: (column: string) => string): Part[][] =>
  template
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean)
    .map((line) =>
      line.split(kPlaceholder).map((text, i) => ({ text: i % 2 ? value_of(text) : text, column: i % 2 ? text : null })),
    );
