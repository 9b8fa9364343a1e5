// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Settings;

namespace Raft.Agent.Stores.Providers;

/// <summary>A mounted Secret. Providers read it for each request, so that rotated credentials take effect without a restart.</summary>
/// <param name="find">Returns the value of a key, or null.</param>
internal sealed class CredentialFiles(Func<string, string?> find)
{
    public CredentialFiles(string directory)
        : this(key => FindFile(directory, key))
    {
    }

    public string Read(string key) =>
        Find(key) ?? throw new ObjectStoreException(StoreFailure.AccessDenied, $"the Secret does not exist or has no key '{key}'");

    public string? Find(string key) => find(key);

    private static string? FindFile(string directory, string key)
    {
        try
        {
            // A Secret that was created from a file often ends with a line break.
            var path = Path.Combine(directory, key);
            return File.Exists(path) && SettingText.Trim(SettingText.ReadFile(path)) is { Length: > 0 } value ? value : null;
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new ObjectStoreException(StoreFailure.AccessDenied, exception.Message, exception);
        }
    }
}
