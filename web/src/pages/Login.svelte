<!-- The login form. It replaces every page until the user logs in; the requested page is then shown. -->
<script lang="ts">
  import { login } from '../lib/login.svelte.js';

  const kRetryInterval = 3000; // ms

  let user = $state('');
  let password = $state('');
  const sentence_of = (text: string): string => text[0]!.toUpperCase() + text.slice(1).replace(/[^.]$/, '$&.');
  const sentence = $derived(login.error && sentence_of(login.error));
  let is_busy = $state(false);
  let has_sign_on = $state<boolean | null>(null);
  let is_redirecting = $state(false);
  let first = $state<HTMLInputElement>();
  let second: HTMLInputElement;

  $effect(() => (first ?? second).focus());
  $effect(() => {
    if (has_sign_on != null) return;
    const ask = async () => (has_sign_on = (await login.offers_sign_on()) ?? has_sign_on);
    void ask();
    const timer = setInterval(() => void ask(), kRetryInterval);
    return () => clearInterval(timer);
  });

  const sign_on = async () => {
    is_redirecting = true;
    await login.start_sign_on();
    is_redirecting = false;
  };

  const log_in = async (event: SubmitEvent) => {
    event.preventDefault();
    if (is_busy) return;
    is_busy = true;
    await (login.needs_token ? login.log_in_with_token(password) : login.log_in(user, password));
    is_busy = false;
    if (login.error) second?.select();
  };
</script>

<main>
  <div class="head">
    <h1>Log in</h1>
    <p class="say">
      {login.logout_message
        ? sentence_of(login.logout_message)
        : login.has_ended
          ? 'Your session has ended.'
          : `This node requires ${login.needs_token ? 'its access token' : 'authentication'}.`}
    </p>
  </div>
  {#if sentence}
    <div class="stop" role="alert">
      <p><strong class="bad">Login failed.</strong> {sentence}</p>
    </div>
  {/if}
  {#if has_sign_on}
    <div class="login sign-on">
      <button class="b main" disabled={is_redirecting} onclick={sign_on}>Log in with single sign-on</button>
      <p>Or log in with a password:</p>
    </div>
  {/if}
  <form class="login" onsubmit={log_in}>
    {#if !login.needs_token}
      <label>
        User <input
          type="text"
          bind:this={first}
          bind:value={user}
          autocomplete="username"
          autocapitalize="none"
          spellcheck="false"
          required />
      </label>
    {/if}
    <label>
      {login.needs_token ? 'Access token' : 'Password'}
      <input type="password" bind:this={second} bind:value={password} autocomplete="current-password" required />
    </label>
    <button class={['b', { main: !has_sign_on }]} disabled={is_busy}>{is_busy ? 'Logging in' : 'Log in'}</button>
  </form>
  {#if login.needs_token}
    <p class="note">
      The node logs a link with the token at startup. For a container, run <code>docker logs NAME</code>.
    </p>
  {:else}
    <p class="note">
      Use the same user name and password as for Kafka clients. To set a new password, run <code>weir user add NAME</code>
      on the node.
    </p>
  {/if}
</main>

<!-- prettier-ignore -->
<style>
  .sign-on { gap: var(--s6); padding-bottom: 0; }
  .stop { overflow-wrap: anywhere; }
</style>
