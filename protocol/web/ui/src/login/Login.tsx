import { useState } from 'preact/hooks';
import { loggedIn, postJSON } from '../core/http';
import { Form, TextField } from '../kit/fields';

export function Login() {
  const [address, setAddress] = useState('');
  const [password, setPassword] = useState('');
  return (
    <Form action="Log in" onSubmit={async () => (await postJSON('/auth/login', { address, password })).ok && loggedIn()}>
      <TextField label="Address" value={address} onValue={setAddress} />
      <TextField label="Password" type="password" value={password} onValue={setPassword} />
    </Form>
  );
}

export async function logOut() {
  await postJSON('/auth/logout', {});
  location.replace('/');
}
