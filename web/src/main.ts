import { mount } from 'svelte';
import './styles/tokens.css';
import './styles/console.css';
import './styles/screens.css';
import App from './App.svelte';
import { login } from './lib/login.svelte.js';

// Browsers resolve the icon's URL again after each page change, so it must not stay relative.
const icon = document.querySelector<HTMLLinkElement>('link[rel=icon]');
icon?.setAttribute('href', icon.href);

void login.begin();
mount(App, { target: document.body });
