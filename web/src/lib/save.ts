// Exports text to the clipboard or to a file.

// The Clipboard API is unavailable on pages served over plain HTTP from another host; execCommand still works there.
const copy_with_exec_command = (text: string): boolean => {
  const sheet = document.createElement('textarea');
  sheet.value = text;
  sheet.className = 'sr';
  document.body.append(sheet);
  sheet.select();
  const done = document.execCommand('copy');
  sheet.remove();
  return done;
};

export const copy = async (text: string): Promise<boolean> => {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copy_with_exec_command(text);
  }
};

export const save = (name: string, type: string, content: BlobPart): void => {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([content], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
};
