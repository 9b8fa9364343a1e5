// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Storage.Rocks;

internal sealed partial class RocksDatabase
{
    /// <summary>Returns the names of the current table files of all families.</summary>
    public List<string> ListTableFiles()
    {
        var (files, names) = (NativeRocks.ListFiles(_handle), new List<string>());
        for (var i = 0; i < NativeRocks.CountFiles(files); i++)
        {
            names.Add(Marshal.PtrToStringUTF8(NativeRocks.GetFileName(files, i))!.TrimStart('/'));
        }

        NativeRocks.DestroyFileList(files);
        return names;
    }
}
