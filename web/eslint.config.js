import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import { defineConfig } from 'eslint/config';
import globals from 'globals';
import ts from 'typescript-eslint';

export default defineConfig(
  { ignores: ['dist/'] },
  js.configs.recommended,
  ...ts.configs.recommended,
  ...svelte.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  { files: ['**/*.svelte', '**/*.svelte.ts'], languageOptions: { parserOptions: { parser: ts.parser } } },
  {
    files: ['**/*.svelte'], // Prettier does not wrap comments, the conditions of blocks, or the style sections that it ignores
    rules: { 'max-len': ['error', { code: 130, ignoreTemplateLiterals: true, ignorePattern: `['"]M\\d.{40}` }] }, // SVG paths
  },
  {
    rules: {
      eqeqeq: ['error', 'always', { null: 'ignore' }],
      'svelte/no-at-html-tags': 'error', // user data is never rendered as HTML
      'svelte/no-inline-styles': ['error', { allowTransitions: false }], // the content security policy blocks style=""
      'svelte/no-navigation-without-resolve': 'off', // a rule for SvelteKit
    },
  },
);
