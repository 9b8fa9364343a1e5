// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent;

/// <summary>A temporary folder that other users cannot read, because restored data includes all keys and password hashes.</summary>
internal sealed class ScratchFolder : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public ScratchFolder(string parent)
    {
        Path = System.IO.Path.Combine(parent, $"raft-agent-{Guid.NewGuid():N}");
        _ = OperatingSystem.IsWindows()
            ? Directory.CreateDirectory(Path)
            : Directory.CreateDirectory(Path, OwnerOnly | UnixFileMode.UserExecute);
    }

    public string Path { get; }

    public static FileStream CreatePrivateFile(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        return new(path, options);
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
