// The warnings about incomplete results; see docs/http.md, "Warnings".
export interface WarningObject {
  id: string;
  title: string;
  details: string;
  remedy: string;
  object: string | null;
  acknowledgeable: boolean;
}

// The lines of a result that concern only its own panel, such as a row limit.
export const own_warnings = (result: { warnings: string[]; warning_objects?: WarningObject[] } | null): string =>
  result?.warnings.filter((line) => !result.warning_objects?.some(({ details }) => details === line)).join('\n') ?? '';
