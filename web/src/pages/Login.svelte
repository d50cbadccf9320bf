<!-- The login form. It replaces every page until the user logs in; the requested page is then shown. -->
<script lang="ts">
  import { login } from '../lib/login.svelte.js';

  let user = $state('');
  let password = $state('');
  let error = $state<string | null>(null);
  const sentence_of = (text: string): string => text[0]!.toUpperCase() + text.slice(1).replace(/[^.]$/, '$&.');
  const sentence = $derived(error && sentence_of(error));
  let is_busy = $state(false);
  let first: HTMLInputElement;
  let second: HTMLInputElement;

  $effect(() => first.focus());

  const log_in = async (event: SubmitEvent) => {
    event.preventDefault();
    if (is_busy) return;
    is_busy = true;
    error = null;
    error = await login.log_in(user, password);
    is_busy = false;
    if (error) second?.select();
  };
</script>

<main>
  <div class="head">
    <h1>Log in</h1>
    <p class="say">
      {login.logout_message ? sentence_of(login.logout_message) : login.has_ended ? 'Your session has ended.' : 'This node requires authentication.'}
    </p>
  </div>
  {#if error}
    <div class="stop" role="alert">
      <p><strong class="bad">Login failed.</strong> {sentence}</p>
    </div>
  {/if}
  <form class="login" onsubmit={log_in}>
    <label>User <input type="text" bind:this={first} bind:value={user} autocomplete="username" autocapitalize="none" spellcheck="false" required /></label>
    <label>Password <input type="password" bind:this={second} bind:value={password} autocomplete="current-password" required /></label>
    <button class="b main" disabled={is_busy}>{is_busy ? 'Logging in' : 'Log in'}</button>
  </form>
  <p class="note">Use the same user name and password as for Kafka clients. To set a new password, run <code>weir user add NAME</code> on the node.</p>
</main>
